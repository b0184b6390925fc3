// Package linux answers the system calls of simulated programs as Linux would, from a diskmodel.Disk and a
// netmodel.Net. No call reaches the real machine. One that the package does not know is refused and reported.
// docs/simulate/linux.md says what programs get.
//
// A Machine has what its processes share: the files, the network and the clocks. A Process has descriptors, mappings
// and signal handlers. A Thread executes in turns, and makes calls. The code itself is executed by a Driver, which this
// package only knows through the interfaces in driver.go. driver_test.go has the smallest one.
//
// Each file adds its calls with define. A handler is a function such as sysOpenat. It need not end its call at once: the
// call may wait for the disk, or, as in wait.go, until something happens, a timeout ends or a signal arrives.
//
//	machine.go, process.go, thread.go   the three things; clone.go and exec.go make further ones; users.go has their owners
//	call.go, wait.go, signal.go         a call, how it waits, and what interrupts it; inputs.go reads its arguments
//	limits.go, prctl.go, scheduling.go  what a process can set about itself; names*.go has the names for reports
//	futex.go, eventfd.go, timers.go     futexes, event descriptors and timers; shared.go has shared memory
//	futex_robust.go, semaphore.go       robust mutexes, and the semaphores of System V
//	descriptors.go, poll.go, stream.go  descriptors, who waits until they are ready, and a driver's shortcut for them
//	epoll.go, poll_select.go            further ways to wait for them
//	file*.go, path*.go, special*.go     files on the disk, their names, and /proc, /dev and /etc
//	fileram.go, inotify*.go             /dev/shm; watches of files
//	root*.go                            the real files or the image below the disk, and how programs change them
//	mapping*.go                         mapped files
//	socket*.go and the protocols        TCP, UDP, Unix sockets and pipes; netdevice.go has the interfaces
//	resolver*.go                        DNS and /etc/hosts
package linux
