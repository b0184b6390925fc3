package metadata

import "iter"

const (
	trieBits  = 5
	trieWidth = 1 << trieBits
	trieMask  = trieWidth - 1
)

// edit identifies a series of changes to a trie. A branch that was created during the same edit is
// changed in place. Any other branch is copied first, because older tries may share it.
type edit struct{ _ byte }

// trie is a persistent map from numbers to values. A copy of the struct is a snapshot, which later
// changes do not affect: the methods `set` and `remove` copy the branches on the path to the
// changed key. The trie is small if the keys are dense. Iteration is in ascending order.
type trie[V any] struct {
	root   *branch[V] // nil if the trie is empty
	height int        // number of levels; 0 if the trie is empty
	size   int
}

// branch is one node of the tree, with trieWidth slots. A leaf has values in vals. Any other branch
// has branches in kids.
type branch[V any] struct {
	owner *edit
	used  uint32 // one bit for each slot in use
	kids  *[trieWidth]*branch[V]
	vals  *[trieWidth]V
}

func slot(key uint64, level int) uint64 { return key >> (trieBits * level) & trieMask }

func (t *trie[V]) get(key uint64) (v V, ok bool) {
	if t.root == nil || key>>(trieBits*t.height) != 0 {
		return v, false
	}
	b := t.root
	for level := t.height - 1; level > 0; level-- {
		if b = b.kids[slot(key, level)]; b == nil {
			return v, false
		}
	}
	s := slot(key, 0)
	if b.used>>s&1 == 0 {
		return v, false
	}
	return b.vals[s], true
}

func (t *trie[V]) set(e *edit, key uint64, v V) {
	for t.height == 0 || key>>(trieBits*t.height) != 0 {
		if t.root != nil {
			up := (*branch[V])(nil).own(e, t.height)
			up.kids[0], up.used = t.root, 1
			t.root = up
		}
		t.height++
	}
	t.root = t.set1(e, t.root, t.height-1, key, v)
}

func (t *trie[V]) set1(e *edit, b *branch[V], level int, key uint64, v V) *branch[V] {
	b = b.own(e, level)
	s := slot(key, level)
	if level > 0 {
		b.kids[s] = t.set1(e, b.kids[s], level-1, key, v)
	} else {
		if b.used>>s&1 == 0 {
			t.size++
		}
		b.vals[s] = v
	}
	b.used |= 1 << s
	return b
}

// remove deletes key, if it exists.
func (t *trie[V]) remove(e *edit, key uint64) {
	if _, ok := t.get(key); !ok {
		return
	}
	t.size--
	if t.root = t.root.remove1(e, t.height-1, key); t.root == nil {
		t.height = 0
	}
}

func (b *branch[V]) remove1(e *edit, level int, key uint64) *branch[V] {
	b = b.own(e, level)
	s := slot(key, level)
	var none V
	if level == 0 {
		b.vals[s] = none
		b.used &^= 1 << s
	} else if b.kids[s] = b.kids[s].remove1(e, level-1, key); b.kids[s] == nil {
		b.used &^= 1 << s
	}
	if b.used == 0 {
		return nil
	}
	return b
}

// own returns a branch that the edit e may change. This is b itself, a copy of b, or a new branch
// if b is nil.
func (b *branch[V]) own(e *edit, level int) *branch[V] {
	if b != nil && b.owner == e {
		return b
	}
	n := &branch[V]{owner: e}
	if level > 0 {
		n.kids = new([trieWidth]*branch[V])
	} else {
		n.vals = new([trieWidth]V)
	}
	if b != nil {
		n.used = b.used
		if level > 0 {
			*n.kids = *b.kids
		} else {
			*n.vals = *b.vals
		}
	}
	return n
}

// all iterates over the keys and values, ordered by key.
func (t *trie[V]) all() iter.Seq2[uint64, V] {
	root, height := t.root, t.height
	return func(yield func(uint64, V) bool) {
		if root != nil {
			root.walk(nil, height-1, 0, yield)
		}
	}
}

// since is like all, but leaves out the leaves that t shares with an older trie. So it has every key that was set
// since then, and few others.
func (t *trie[V]) since(old *trie[V]) iter.Seq2[uint64, V] {
	if t.root == nil || t.height != old.height {
		return t.all()
	}
	return func(yield func(uint64, V) bool) { t.root.walk(old.root, t.height-1, 0, yield) }
}

// walk yields the keys and values below b, except those in branches that b shares with `old`, which may be nil.
func (b *branch[V]) walk(old *branch[V], level int, base uint64, yield func(uint64, V) bool) bool {
	if b == old {
		return true
	}
	for s := range uint64(trieWidth) {
		if b.used>>s&1 == 0 {
			continue
		}
		key := base | s<<(trieBits*level)
		if level == 0 {
			if !yield(key, b.vals[s]) {
				return false
			}
		} else if !b.kids[s].walk(old.kid(s), level-1, key, yield) {
			return false
		}
	}
	return true
}

// kid returns the branch in a slot of b, or nil if b is nil.
func (b *branch[V]) kid(s uint64) *branch[V] {
	if b == nil {
		return nil
	}
	return b.kids[s]
}
