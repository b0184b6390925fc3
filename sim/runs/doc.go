// Package runs has what tools and simulations exchange: the Options of a run, what an Observer sees of it, and its
// Result. It simulates nothing and knows no guest, so tools that use only this package work for all of them.
package runs
