package rpc

import "time"

// SetArrivalTime must be called before the server serves.
func (b *Budgets) SetArrivalTime(d time.Duration) { b.arrivalTime = d }
