//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"iter"
	"slices"
	"syscall"
)

const blockSize = 4096

// content is the bytes of a sparse file. Blocks that were never written are zeros, and take no memory.
type content struct {
	size   int64
	blocks map[int64]*[blockSize]byte
	// The numbers of the blocks that have space from fallocate. No two spans overlap or touch.
	reserved []span
	// The blocks that have space on the disk, and those that take memory.
	usedBlocks, dataBlocks int64
}

func blocksFor(size int64) int64 { return (size + blockSize - 1) / blockSize }

// usage is what files take: blocks of the disk, and bytes of the simulator's limit.
type usage struct{ usedBlocks, dataBytes int64 }

func (c *content) usage() usage { return usage{c.usedBlocks, min(c.size, c.dataBlocks*blockSize)} }

func (c *content) isReserved(index int64) bool {
	return slices.ContainsFunc(c.reserved, span{index, index + 1}.overlaps)
}

// pieces splits a buffer at the borders of blocks, and gives the position of each part in the file.
func pieces(buffer []byte, offset int64) iter.Seq2[int64, []byte] {
	return func(yield func(int64, []byte) bool) {
		for len(buffer) > 0 {
			length := min(len(buffer), int(blockSize-offset%blockSize))
			if !yield(offset, buffer[:length]) {
				return
			}
			buffer, offset = buffer[length:], offset+int64(length)
		}
	}
}

func (c *content) readAt(buffer []byte, offset int64) int {
	buffer = buffer[:max(0, min(int64(len(buffer)), c.size-offset))]
	for position, piece := range pieces(buffer, offset) {
		if block := c.blocks[position/blockSize]; block != nil {
			copy(piece, block[position%blockSize:])
		} else {
			clear(piece)
		}
	}
	return len(buffer)
}

func (c *content) text() string {
	buffer := make([]byte, c.size)
	return string(buffer[:c.readAt(buffer, 0)])
}

// zeroBlock is shared by all blocks that have only had zeros written to them. etcd copies 64 MB of these.
var zeroBlock [blockSize]byte

// staysZero reports whether a piece is a whole block of zeros, where the file has never had anything else.
func (c *content) staysZero(position int64, piece []byte) bool {
	block := c.blocks[position/blockSize]
	return (block == nil || block == &zeroBlock) && bytes.Equal(piece, zeroBlock[:])
}

// writeAt stops where it would need more than the free blocks.
func (c *content) writeAt(data []byte, offset, freeBlocks int64) (count int) {
	for position, piece := range pieces(data, offset) {
		index := position / blockSize
		if c.blocks[index] == nil {
			if !c.isReserved(index) {
				if freeBlocks--; freeBlocks < 0 {
					break
				}
				c.usedBlocks++
			}
			if c.blocks == nil {
				c.blocks = map[int64]*[blockSize]byte{}
			}
			c.blocks[index] = &zeroBlock
		}
		if !c.staysZero(position, piece) {
			if c.blocks[index] == &zeroBlock {
				c.blocks[index] = new([blockSize]byte)
				c.dataBlocks++
			}
			copy(c.blocks[index][position%blockSize:], piece)
		}
		count += len(piece)
		c.size = max(c.size, offset+int64(count))
	}
	return count
}

func (c *content) resize(size int64) {
	if size <= c.size {
		c.discardFrom(blocksFor(size))
		if last := c.blocks[size/blockSize]; last != nil {
			clear(last[size%blockSize:])
		}
	}
	c.size = size
}

func (c *content) discardFrom(first int64) {
	discarded := span{first, blocksFor(fileSizeMax)}
	c.usedBlocks -= c.usedBlocksIn(discarded)
	for index, block := range c.blocks {
		if first <= index {
			if delete(c.blocks, index); block != &zeroBlock {
				c.dataBlocks--
			}
		}
	}
	c.reserved = slices.DeleteFunc(c.reserved, func(s span) bool { return first <= s.start })
	for i := range c.reserved {
		c.reserved[i].end = min(c.reserved[i].end, first)
	}
}

func (c *content) usedBlocksIn(blocks span) (count int64) {
	for _, s := range c.reserved {
		count += max(0, min(s.end, blocks.end)-max(s.start, blocks.start))
	}
	for index := range c.blocks {
		if blocks.start <= index && index < blocks.end && !c.isReserved(index) {
			count++
		}
	}
	return count
}

// reserve gives space to all of the blocks, or to none if that needs more than the free ones.
func (c *content) reserve(blocks span, freeBlocks int64) bool {
	needed := blocks.end - blocks.start - c.usedBlocksIn(blocks)
	if freeBlocks < needed {
		return false
	}
	c.usedBlocks += needed
	c.reserved = slices.DeleteFunc(c.reserved, func(s span) bool {
		touches := s.start <= blocks.end && blocks.start <= s.end
		if touches {
			blocks = span{min(s.start, blocks.start), max(s.end, blocks.end)}
		}
		return touches
	})
	c.reserved = append(c.reserved, blocks)
	return true
}

// seekExtent returns the first position from an offset on that has data, or that is in a hole. The end is a hole.
func (c *content) seekExtent(offset int64, wantsData bool) (int64, error) {
	if offset < 0 || c.size <= offset {
		return 0, syscall.ENXIO
	}
	first := offset / blockSize
	if !wantsData {
		for c.blocks[first] != nil {
			first++
		}
		return min(max(offset, first*blockSize), c.size), nil
	}
	found := c.size
	for index := range c.blocks {
		if first <= index {
			found = min(found, max(offset, index*blockSize))
		}
	}
	if found == c.size {
		return 0, syscall.ENXIO
	}
	return found, nil
}
