// A node of memberlist with a map for each member. ../../shared_state/README.md describes it.
package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/memberlist"
)

// One key of a member's map. The higher version wins.
type entry struct {
	owner   string
	key     string
	version uint64
	encoded []byte // owner, key, value, version
}

func newEntry(owner, key string, value []byte, version uint64) entry {
	var encoded []byte
	for _, field := range [][]byte{[]byte(owner), []byte(key), value} {
		encoded = append(binary.AppendUvarint(encoded, uint64(len(field))), field...)
	}
	return entry{owner, key, version, binary.AppendUvarint(encoded, version)}
}

// firstEntry decodes the start of a message of this program.
func firstEntry(message []byte) entry {
	var fields [3][]byte
	end := 0
	for i := range fields {
		size, used := binary.Uvarint(message[end:])
		fields[i] = message[end+used:][:size]
		end += used + int(size)
	}
	version, used := binary.Uvarint(message[end:])
	return entry{string(fields[0]), string(fields[1]), version, message[:end+used]}
}

// An entry is a NamedBroadcast, so it replaces an older one in the queue.
func (e entry) Name() string                                { return e.owner + " " + e.key }
func (e entry) Invalidates(other memberlist.Broadcast) bool { return other.(entry).Name() == e.Name() }
func (e entry) Message() []byte                             { return e.encoded }
func (e entry) Finished()                                   {}

type stateNode struct {
	queue    memberlist.TransmitLimitedQueue
	mutex    sync.Mutex
	entries  map[string]entry
	reported map[string]uint64 // the newest version of each owner
}

// merge stores the entries that are new, reports their versions, and returns them.
func (n *stateNode) merge(message []byte) (taken []entry) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for len(message) > 0 {
		next := firstEntry(message)
		message = message[len(next.encoded):]
		if next.version > n.entries[next.Name()].version {
			next.encoded = append([]byte(nil), next.encoded...)
			n.entries[next.Name()] = next
			taken = append(taken, next)
		}
	}
	for _, each := range taken {
		for n.reported[each.owner] < each.version {
			n.reported[each.owner]++
			report("event", fmt.Sprint(each.owner, " ", n.reported[each.owner]))
		}
	}
	return taken
}

func (n *stateNode) NotifyMsg(message []byte) {
	for _, each := range n.merge(message) {
		n.queue.QueueBroadcast(each)
	}
}

func (n *stateNode) GetBroadcasts(overhead, limit int) [][]byte {
	return n.queue.GetBroadcasts(overhead, limit)
}

func (n *stateNode) LocalState(bool) []byte {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	parts := make([][]byte, 0, len(n.entries))
	for _, each := range n.entries {
		parts = append(parts, each.encoded)
	}
	return bytes.Join(parts, nil)
}

func (n *stateNode) MergeRemoteState(state []byte, _ bool) { n.merge(state) }
func (n *stateNode) NodeMeta(int) []byte                   { return nil }
func (n *stateNode) NotifyJoin(of *memberlist.Node)        { report("joined", of.Name) }
func (n *stateNode) NotifyLeave(of *memberlist.Node)       { report("failed", of.Name) }
func (n *stateNode) NotifyUpdate(*memberlist.Node)         {}

// randomValue returns the same bytes as random_value in artillery_member.cpp, by SplitMix64.
func randomValue(size int, seed *uint64) (value []byte) {
	for len(value) < size {
		x := *seed + 0x9e3779b97f4a7c15
		x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
		x = (x ^ x>>27) * 0x94d049bb133111eb
		*seed = x ^ x>>31
		value = binary.LittleEndian.AppendUint64(value, *seed)
	}
	return value[:size]
}

func (n *stateNode) write(owner string, version uint64, arguments string) error {
	var prefix string
	var keys, size int
	var seed uint64
	if _, err := fmt.Sscan(arguments, &prefix, &keys, &size, &seed); err != nil {
		return err
	}
	var message []byte
	for i := 0; i < keys; i++ {
		message = append(message, newEntry(owner, fmt.Sprint(prefix, i), randomValue(size, &seed), version).encoded...)
	}
	if keys == 1 {
		n.NotifyMsg(message)
	} else {
		n.merge(message) // the initial state, which the joins carry
	}
	return nil
}

func main() {
	name, address, port := place()
	self := &stateNode{entries: map[string]entry{}, reported: map[string]uint64{}}
	config := memberlist.DefaultLANConfig()
	config.Name = name
	config.BindAddr = address
	config.BindPort = port
	config.LogOutput = io.Discard
	config.Delegate = self
	config.Events = self
	list, err := memberlist.Create(config)
	if err != nil {
		fail(err)
	}
	self.queue.NumNodes = list.NumMembers
	self.queue.RetransmitMult = config.RetransmitMult
	report("ready", "")
	var version uint64
	obey(map[string]func(string) error{
		"join": func(seed string) error {
			_, err := list.Join([]string{seed})
			return err
		},
		"write": func(arguments string) error {
			version++
			return self.write(name, version, arguments)
		},
	})
}
