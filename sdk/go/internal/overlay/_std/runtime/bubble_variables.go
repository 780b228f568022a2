package runtime

// Each bubble can have its own package variables. The build adds a file to a package, whose init function lists them.
// That function is called before the package is initialized, and records their values. A bubble begins with these
// values, and initializes the package itself. Run copies its values into the variables, and back at its end.

import (
	"internal/abi"
	"internal/goarch"
	"internal/stringslite"
	"unsafe"
)

// A bubbleVariable is a package variable, or an array or value without a name that the compiler has made for one.
type bubbleVariable struct {
	address unsafe.Pointer
	element *_type
	count   int
	size    uintptr
	initial bubbleValue
	outside bubbleValue // During Run, the value of the process.
}

type bubbleValue = unsafe.Pointer

var (
	bubbleVariables []bubbleVariable
	bubbleInits     []func()
	bubbleSkipsInit bool
	// BubbleFolders has the folders of the user's own packages.
	BubbleFolders []string
	// BubbleMayHandOff is set by an own package that has a function which unlocks a mutex without locking it.
	BubbleMayHandOff bool
)

// bubbleInitPackage replaces doInit1 if the package lists its variables.
func bubbleInitPackage(task *initTask) bool {
	var list func()
	var inits []func()
	for i := range uintptr(task.nfns) {
		slot := add(unsafe.Pointer(task), 8+i*goarch.PtrSize)
		pc, f := *(*uintptr)(slot), *(*func())(unsafe.Pointer(&slot))
		if file, _ := funcline(findfunc(pc), pc); stringslite.HasSuffix(file, "/zz_seaworthy.go") {
			list = f
		} else {
			inits = append(inits, f)
		}
	}
	if list == nil {
		return false
	}
	list()
	bubbleInits = append(bubbleInits, inits...)
	for i := 0; i < len(inits) && !bubbleSkipsInit; i++ {
		inits[i]()
	}
	return true
}

// BubblePackage gets pointers to the variables of a package. The folder is empty for the standard library.
func BubblePackage(folder string, isOnlyForBubbles bool, pointers ...any) {
	if folder != "" {
		BubbleFolders = append(BubbleFolders, folder)
	}
	bubbleSkipsInit = isOnlyForBubbles
	next := len(bubbleVariables)
	for i := range pointers {
		pointer := efaceOf(&pointers[i])
		addBubbleVariable(pointer.data, pointer._type.Elem(), 1)
	}
	for ; next < len(bubbleVariables); next++ {
		v := bubbleVariables[next]
		addTargetsOfPointers(v.address, v.element, v.count)
	}
}

func addBubbleVariable(address unsafe.Pointer, element *_type, count int) {
	start, size, m := uintptr(address), element.Size_*uintptr(count), &firstmoduledata
	isIn := func(first, end uintptr) bool { return first <= start && start+size <= end }
	isWritable := isIn(m.data, m.edata) || isIn(m.bss, m.ebss) ||
		isIn(m.noptrdata, m.enoptrdata) || isIn(m.noptrbss, m.enoptrbss)
	if size == 0 || !isWritable {
		return
	}
	for _, v := range bubbleVariables {
		if isIn(uintptr(v.address), uintptr(v.address)+v.size) {
			return
		}
	}
	v := bubbleVariable{address: address, element: element, count: count, size: size}
	v.initial, v.outside = v.clone(address), v.clone(address)
	bubbleVariables = append(bubbleVariables, v)
}

// addTargetsOfPointers finds the data that the compiler has laid out for an initializer such as &T{} or []int{1}.
func addTargetsOfPointers(address unsafe.Pointer, t *_type, count int) {
	for i := 0; i < count && t.Pointers(); i++ {
		switch value := add(address, uintptr(i)*t.Size_); t.Kind() {
		case abi.Pointer:
			addBubbleVariable(*(*unsafe.Pointer)(value), t.Elem(), 1)
		case abi.Slice:
			addBubbleVariable((*slice)(value).array, t.Elem(), (*slice)(value).cap)
		case abi.Array:
			addTargetsOfPointers(value, t.Elem(), t.Len())
		case abi.Struct:
			for _, field := range t.StructType().Fields {
				addTargetsOfPointers(add(value, field.Offset), field.Typ, 1)
			}
		case abi.Interface:
			content := *(*eface)(value)
			if content._type == nil {
				continue
			}
			if len(t.InterfaceType().Methods) > 0 {
				content._type = (*iface)(value).tab.Type
			}
			if content._type.IsDirectIface() {
				content.data = add(value, goarch.PtrSize)
			}
			addTargetsOfPointers(content.data, content._type, 1)
		}
	}
}

func (v *bubbleVariable) clone(value bubbleValue) bubbleValue {
	return makeslicecopy(v.element, v.count, v.count, value)
}

// OwnVariables gives the bubble its own package variables. Its first goroutine must call the result in order.
func (b *Bubble) OwnVariables() (inits []func()) {
	b.variables = make([]bubbleValue, len(bubbleVariables))
	for i := range b.variables {
		b.variables[i] = bubbleVariables[i].clone(bubbleVariables[i].initial)
	}
	return bubbleInits
}

// loadVariables and storeVariables need no write barriers, because no garbage is being collected. They read all
// variables before they write one, because two can overlap.
func (b *Bubble) loadVariables() {
	for i := range b.variables {
		memmove(bubbleVariables[i].outside, bubbleVariables[i].address, bubbleVariables[i].size)
	}
	for i, value := range b.variables {
		memmove(bubbleVariables[i].address, value, bubbleVariables[i].size)
	}
}

func (b *Bubble) storeVariables() {
	for i, value := range b.variables {
		memmove(value, bubbleVariables[i].address, bubbleVariables[i].size)
	}
	for i := range b.variables {
		memmove(bubbleVariables[i].address, bubbleVariables[i].outside, bubbleVariables[i].size)
	}
}
