#pragma once

#include <sys/types.h>

#include <string>

// A copy of what a process has synced to a disk, in a folder on another device. The process makes it, with
// preloaded_disk.cpp; a simulated power cut reads it.
//
//   file-<inode>    contents of a file
//   folder-<inode>  entries of a folder, a line for each: <inode> <"file" or "folder"> <name>
//   link-<inode>    the file itself, if the folder is on its device

namespace chaos {

/// Copies an open file from `offset` to its end. Returns the size of the copy.
off_t copy_file(int file, off_t offset, const std::string& copies);
/// Copies the list of an open folder's entries.
void copy_folder(int folder, const std::string& copies);

}  // namespace chaos
