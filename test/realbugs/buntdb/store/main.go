// Store sets keys in BuntDB, and syncs each change.
package main

import (
	"log"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/buntdb"
)

func main() {
	db, err := buntdb.Open("/data/keys.db")
	if err != nil {
		log.Panic("cannot open the store: ", err)
	}
	if err := db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkDisabled: true}); err != nil {
		log.Panic(err)
	}
	for range time.Tick(100 * time.Millisecond) {
		err := db.Update(func(tx *buntdb.Tx) error {
			_, _, err := tx.Set(strconv.Itoa(rand.N(100)), strings.Repeat("x", rand.N(200)), nil)
			return err
		})
		if err != nil {
			log.Panic(err)
		}
	}
}
