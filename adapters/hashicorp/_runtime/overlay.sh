# Makes the Go runtime deterministic, and sets $overlay to the file for `go build -overlay`. The installed Go stays as it is.

GOROOT=$(go env GOROOT)
overlay=$(cd ../.. && pwd)/target/go/overlay/overlay.json
mkdir -p "${overlay%/*}"
replacements="\"$GOROOT/src/runtime/bubble.go\": \"$PWD/_runtime/bubble.go\""

# change FILE OLD NEW [OLD NEW]...
change() {
    local original=$GOROOT/src/$1 copy=${overlay%/*}/${1//\//_}
    cat "$original" >"$copy"
    shift
    while (($# > 0)); do
        grep -q "$1" "$copy" || { echo "$original lacks '$1': the overlay needs Go 1.26" >&2 && exit 1; }
        sed -i "s|$1|$2|" "$copy"
        shift 2
    done
    replacements+=", \"$original\": \"$copy\""
}

# The choice among the ready cases of a select, the order of timers with the same time, and math/rand come from the
# seed of the bubble.
change runtime/select.go 'cheaprandn(uint32(norder + 1))' 'bubbleRand() % uint64(norder+1)'
change runtime/time.go 't.rand = cheaprand()' 't.rand = uint32(bubbleRand())'
change math/rand/rand.go 'linkname runtime_rand runtime.rand$' 'linkname runtime_rand runtime.bubbleRand'
# Maps have a fixed order. It cannot come from the seed: caches make maps only in the first run of a process.
change runtime/alg.go 'bootstrapRand()' '0x9e3779b97f4a7c15 * uint64(i+1)'
change runtime/rand.go '^func maps_rand() uint64 {' '& return 0'
# A goroutine runs until it blocks, and they run in the order in which they became ready. So the runtime's own
# goroutines, which wake up in real time, cannot change that order.
change runtime/proc.go 'const forcePreemptNS = .*' 'const forcePreemptNS = 1 << 62' 'if !haveSysmon && next {' 'if next {'

echo "{\"Replace\": {$replacements}}" >"$overlay"
