package replicated

import "github.com/lockstep-log/lockstep/internal/stable"

// Copy returns a state as it would be after it was saved and loaded.
func (k *Kind[S, C, R]) Copy(s S) (copied S, err error) {
	b, err := k.states.Exact().Append(nil, &s)
	if err != nil {
		return copied, err
	}
	first := k.fresh()
	err = k.states.Exact().Decode(b, &copied)
	stable.CopyLeftOut(&copied, &first)
	return copied, err
}

// Encode returns bytes that are equal for equal states after a command with equal results.
func (k *Kind[S, C, R]) Encode(s S, r R, err error) []byte {
	b, _ := k.states.Append(nil, &s) // an error has ended the replica before
	if err != nil {
		return appendRefusal(b, err)
	}
	b, _ = k.results.Append(b, &r)
	return b
}
