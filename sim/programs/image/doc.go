// Package image unpacks container images into the cache of package buildcache.
//
// No name or link of an image ever becomes a real one. The content of each file is stored under a number, and an index
// has the names, links, owners and modes. So an image cannot reach out of the cache, and unpacking needs no privileges.
// Devices, named pipes and extended attributes are dropped.
//
// This package needs only the standard library. Package sources reads registries, archives and OCI folders with
// go-containerregistry, and only the commands that run cluster files import it.
//
//	image.go    finds an image in the cache, or puts it there
//	layers.go   applies layers to a tree of files; layers_cache.go extracts each once for all images
//	folder.go   reads an unpacked root as an image with one layer
//	account.go  whom a user such as postgres or 999:0 means
package image
