"""Replaces the names by which the library's modules reach the clock, randomness, sockets and files."""

from types import SimpleNamespace

from pysyncobj import journal, serializer, syncobj

from disk import MappedFile

# The node that is taking a step.
node = None

syncobj.monotonicTime = lambda: node.seconds
syncobj.random = SimpleNamespace(random=lambda: node.random.random())
syncobj.createPoller = lambda kind: SimpleNamespace(poll=lambda timeout: None)
syncobj.createJournal = lambda path: node.disk.journal
syncobj.os = SimpleNamespace(path=SimpleNamespace(isfile=lambda path: path in node.disk.files))
journal.ResizableFile = lambda path, defaultContent: MappedFile(defaultContent)
journal.MetaStorer = lambda path: node.disk
serializer.open = lambda path, mode: node.disk.open(path, mode)
serializer.atomicReplace = lambda source, target: node.disk.replace_dump(source)
