"""The bytes of a file. A hole takes no space on the disk, and only written bytes take memory."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator

BLOCK = 4096


def blocks_of(offset: int, size: int) -> range:
    return range(offset // BLOCK, -(-(offset + size) // BLOCK))


class Content:
    def __init__(self) -> None:
        self.size = 0
        self.written_bytes = self.allocated_blocks = 0
        # By the number of the block. Zeros follow the data, up to the end of the block.
        self._data: dict[int, bytearray] = {}
        # The start and the end of each range of allocated blocks, in order.
        self._bounds: list[int] = []

    def read(self, offset: int, size: int) -> bytes:
        result = bytearray(max(0, min(size, self.size - offset)))
        for number, start, position, count in _parts(offset, len(result)):
            if block := self._data.get(number):
                part = block[start : start + count]
                result[position : position + len(part)] = part
        return bytes(result)

    def write(self, offset: int, data: bytes) -> None:
        for number, start, position, count in _parts(offset, len(data)):
            block = self._data.setdefault(number, bytearray())
            self.written_bytes += max(0, start + count - len(block))
            block += bytes(max(0, start - len(block)))
            block[start : start + count] = data[position : position + count]
        self.allocate(blocks_of(offset, len(data)))
        self.size = max(self.size, offset + len(data))

    def resize(self, size: int) -> None:
        if size < self.size:
            freed = range(-(-size // BLOCK), -(-self.size // BLOCK))
            for number in freed if len(freed) < len(self._data) else [each for each in self._data if each in freed]:
                self.written_bytes -= len(self._data.pop(number, b""))
            if last := self._data.get(size // BLOCK):
                self.written_bytes -= max(0, len(last) - size % BLOCK)
                del last[size % BLOCK :]
            self.allocated_blocks -= len(freed) - self.unallocated(freed)
            kept = bisect_left(self._bounds, freed.start)
            self._bounds[kept:] = [freed.start] if kept % 2 else []
        self.size = size

    def allocate(self, blocks: range) -> None:
        self.allocated_blocks += self.unallocated(blocks)
        first, last = bisect_left(self._bounds, blocks.start), bisect_right(self._bounds, blocks.stop)
        self._bounds[first:last] = ([] if first % 2 else [blocks.start]) + ([] if last % 2 else [blocks.stop])

    def unallocated(self, blocks: range) -> int:
        """How many of the blocks take no space yet."""
        first, last = bisect_right(self._bounds, blocks.start), bisect_right(self._bounds, blocks.stop)
        edges = [blocks.start, *self._bounds[first:last], blocks.stop]
        return sum(edges[index + 1] - edges[index] for index in range(first % 2, len(edges) - 1, 2))

    def room(self, offset: int, size: int, free_blocks: int) -> int:
        """How many bytes of a write fit, if it may allocate so many blocks."""
        blocks = blocks_of(offset, size)
        if len(blocks) > free_blocks:
            for number in blocks:
                free_blocks -= self.unallocated(range(number, number + 1))
                if free_blocks < 0:
                    return max(0, number * BLOCK - offset)
        return size

    def next_data(self, offset: int) -> int | None:
        first = min((number for number in self._data if number >= offset // BLOCK), default=None)
        return None if first is None else max(offset, first * BLOCK)

    def next_hole(self, offset: int) -> int:
        """The end of the file counts as a hole."""
        number = offset // BLOCK
        while number in self._data:
            number += 1
        return min(self.size, max(offset, number * BLOCK))


def _parts(offset: int, size: int) -> Iterator[tuple[int, int, int, int]]:
    """For each block of these bytes: its number, their start in it, their position among the bytes, and their count."""
    position = 0
    while position < size:
        number, start = divmod(offset + position, BLOCK)
        count = min(BLOCK - start, size - position)
        yield number, start, position, count
        position += count
