package rpc

// FillIncoming takes all memory for arriving messages, until the result is called.
func (b *Budgets) FillIncoming() (release func()) {
	half := int(b.incoming.Use().Limit / 2)
	one, other := b.incoming.Claim(half), b.incoming.Claim(half)
	one.Grow(half, nil)
	other.Grow(half, nil)
	return func() { one.Release(); other.Release() }
}
