//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"
)

func TestASparseFileReadsLikeASlice(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var sparse content
	var plain []byte
	resize := func(size int) {
		plain = append(plain[:min(size, len(plain))], make([]byte, max(0, size-len(plain)))...)
	}
	for step := range 2000 {
		offset := random.IntN(12) * random.IntN(2*blockSize+1)
		switch data := bytes.Repeat([]byte{byte(step % 3)}, 1+random.IntN(2*blockSize)); random.IntN(4) {
		case 0:
			sparse.resize(int64(offset))
			resize(offset)
		case 1:
			sparse.reserve(max(sparse.reservedBlocks, blocksFor(int64(offset))))
		default:
			sparse.writeAt(data, int64(offset), math.MaxInt64)
			resize(max(len(plain), offset+len(data)))
			copy(plain[offset:], data)
		}
		if sparse.text() != string(plain) || sparse.blocksBeyond != sparse.writtenFrom(sparse.reservedBlocks) {
			t.Fatalf("they differ after step %d", step)
		}
	}
}

func TestOnAFullDiskOnlyReservedAndWrittenBlocksTakeData(t *testing.T) {
	var c content
	c.reserve(1)
	c.writeAt([]byte{1}, blockSize, 1)
	if count := c.writeAt(make([]byte, 3*blockSize), 0, 0); count != 2*blockSize {
		t.Errorf("it has taken %d bytes", count)
	}
}
