//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"maps"
	"math"
	"math/rand/v2"
	"testing"
)

func TestASparseFileReadsLikeASlice(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var sparse content
	var plain []byte
	hasSpace := map[int64]bool{}
	giveSpace := func(offset, length int) (blocks span) {
		blocks = span{int64(offset / blockSize), blocksFor(int64(offset + length))}
		for index := blocks.start; index < blocks.end; index++ {
			hasSpace[index] = true
		}
		return blocks
	}
	resize := func(size int) {
		plain = append(plain[:min(size, len(plain))], make([]byte, max(0, size-len(plain)))...)
	}
	for step := range 2000 {
		offset := random.IntN(12) * random.IntN(2*blockSize+1)
		switch data := bytes.Repeat([]byte{byte(step % 3)}, 1+random.IntN(2*blockSize)); random.IntN(4) {
		case 0:
			maps.DeleteFunc(hasSpace, func(index int64, _ bool) bool { return offset <= len(plain) && blocksFor(int64(offset)) <= index })
			sparse.resize(int64(offset))
			resize(offset)
		case 1:
			sparse.reserve(giveSpace(offset, len(data)), math.MaxInt64)
		default:
			giveSpace(offset, len(data))
			sparse.writeAt(data, int64(offset), math.MaxInt64)
			resize(max(len(plain), offset+len(data)))
			copy(plain[offset:], data)
		}
		if sparse.text() != string(plain) || sparse.usedBlocks != int64(len(hasSpace)) {
			t.Fatalf("they differ after step %d", step)
		}
	}
	if sparse.resize(0); sparse.usedBlocks != 0 || sparse.dataBlocks != 0 {
		t.Errorf("an empty file has %d blocks, and %d with data", sparse.usedBlocks, sparse.dataBlocks)
	}
}

func TestOnAFullDiskOnlyReservedAndWrittenBlocksTakeData(t *testing.T) {
	var c content
	c.reserve(span{0, 1}, 1)
	c.writeAt([]byte{1}, blockSize, 1)
	if count := c.writeAt(make([]byte, 3*blockSize), 0, 0); count != 2*blockSize {
		t.Errorf("it has taken %d bytes", count)
	}
}
