//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"iter"
	"maps"
)

const blockSize = 4096

// content is the bytes of a sparse file. Blocks that were never written are zeros, and take no memory.
type content struct {
	size   int64
	blocks map[int64]*[blockSize]byte
	// The file has space on the disk for its first blocks, from fallocate, and for those beyond that were written.
	reservedBlocks, blocksBeyond int64
}

func blocksFor(size int64) int64 { return (size + blockSize - 1) / blockSize }

func (c *content) usedBlocks() int64 { return c.reservedBlocks + c.blocksBeyond }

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
			if c.reservedBlocks <= index {
				if freeBlocks--; freeBlocks < 0 {
					break
				}
				c.blocksBeyond++
			}
			if c.blocks == nil {
				c.blocks = map[int64]*[blockSize]byte{}
			}
			c.blocks[index] = &zeroBlock
		}
		if !c.staysZero(position, piece) {
			if c.blocks[index] == &zeroBlock {
				c.blocks[index] = new([blockSize]byte)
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
		maps.DeleteFunc(c.blocks, func(index int64, _ *[blockSize]byte) bool { return blocksFor(size) <= index })
		if last := c.blocks[size/blockSize]; last != nil {
			clear(last[size%blockSize:])
		}
		c.reserve(min(c.reservedBlocks, blocksFor(size)))
	}
	c.size = size
}

func (c *content) reserve(blocks int64) {
	c.reservedBlocks, c.blocksBeyond = blocks, c.writtenFrom(blocks)
}

func (c *content) writtenFrom(first int64) (count int64) {
	for index := range c.blocks {
		if first <= index {
			count++
		}
	}
	return count
}
