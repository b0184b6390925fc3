//go:build traced

package main

// #include <pthread.h>
// static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
// void lock(void) { pthread_mutex_lock(&mutex); pthread_mutex_unlock(&mutex); }
import "C"

// The slow places of traced programs are at the mutexes of the C library.
func init() { lock = func() { C.lock() } }
