# Prepares the comments of a header for Doxygen, so that the headers need almost no markup. No line is added or removed.

# Empties the private part of a class. Doxygen would list its friends, and link to its hidden classes.
/^private:$/,/^(};|public:|protected:)$/{/^ /s/.*//}

# Skips code, and examples in comments.
\%^ *(///|/\*\*| \*) |/[/*][/*]<%!b
\%///     %b

# The comment after the start of a group has a summary only if it is a comment of its own.
s%/// @\{$%/** @{ */%

# A label such as "Errors:" begins a paragraph.
s%(///| \*|\.) ((Completes|Signature|Returns|Cancellation[a-z ]*|Lifetime|Ownership|Thread safety|Threads|Exceptions|Compatibility|(Additional e|Other e|E)rrors[a-z, ]*):)%\1 <p><b>\2</b>%g

# The path of a document becomes a link to its page.
s%docs/([a-z]+/[a-z-]+)\.md%<a href="../\1.html">&</a>%g

# An address such as `::1` names nothing in the global namespace.
s%`(::[0-9a-f][^`]*)`%<tt>\\\1</tt>%g
