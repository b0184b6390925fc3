// Store keeps a file of pages, and a catalog. Its argument switches on a bug that needs a rare fault:
//
//   - recovery: the recovery ignores that a write has failed.
//   - length: the header gets the new size of the file before that size is durable.
//   - later: the fortieth change of the catalog saves an incomplete one first. It has no step of its own.
package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"time"
)

const pageBytes = 4096

var bug = os.Args[1]

func check(err error) {
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func demand(holds bool, promise string) {
	verb := "always"
	if !holds {
		verb = "broken"
	}
	check(os.WriteFile("/dev/lockstep", fmt.Appendf(nil, "%s %q\n", verb, promise), 0))
}

func syncFolder() {
	dir := must(os.Open("/data"))
	check(dir.Sync())
	check(dir.Close())
}

// saveCatalog replaces the catalog.
func saveCatalog(text string, ignoresErrors bool) {
	f := must(os.Create("/data/next"))
	if _, err := f.WriteString(text); !ignoresErrors {
		check(err)
	}
	check(f.Sync())
	check(f.Close())
	check(os.Rename("/data/next", "/data/catalog"))
	syncFolder()
}

func setPages(f *os.File, pages int64) {
	must(f.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(pages)), 0))
	check(f.Sync())
}

func create() {
	check(os.MkdirAll("/data", 0o755))
	saveCatalog("catalog", false)
	f := must(os.Create("/data/new"))
	check(f.Truncate(2 * pageBytes))
	setPages(f, 2)
	check(f.Close())
	check(os.Rename("/data/new", "/data/pages"))
	syncFolder()
}

func main() {
	_, err := os.Stat("/data/pages")
	recovers := err == nil
	if !recovers {
		create()
	}
	f := must(os.OpenFile("/data/pages", os.O_RDWR, 0))
	header := make([]byte, 8)
	must(f.ReadAt(header, 0))
	pages := int64(binary.LittleEndian.Uint64(header))
	demand(must(f.Stat()).Size() >= pages*pageBytes, "the file has the pages of its header")
	catalog, _ := os.ReadFile("/data/catalog")
	demand(string(catalog) == "catalog", "the catalog is whole")
	if recovers {
		saveCatalog("catalog", bug == "recovery")
	}
	for round := 1; ; round++ {
		time.Sleep(10 * time.Millisecond)
		must(f.WriteAt(make([]byte, 512), pageBytes))
		if round%100 == 0 {
			pages++
			check(f.Truncate(pages * pageBytes))
			if bug != "length" {
				check(f.Sync())
			}
		}
		setPages(f, pages)
		if bug == "later" && round == 4*40 {
			saveCatalog("cat", false)
		}
		if round%4 == 0 {
			saveCatalog("catalog", false)
		}
	}
}
