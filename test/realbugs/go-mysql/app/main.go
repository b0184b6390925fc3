// App inserts each order with one Exec, and never repeats one. After the faults, no order may have two rows.
package main

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/lockstep-log/lockstep/simtest/expect"
)

func main() {
	db, err := sql.Open("mysql", "root@tcp(db:3306)/shop?timeout=5s&readTimeout=5s")
	if err != nil {
		log.Fatal(err)
	}
	expect.Eventually("the table is created", func(context.Context) error {
		_, err := db.Exec("CREATE TABLE IF NOT EXISTS orders (number INT)")
		return err
	})
	var results []error
	for faults := expect.DuringFaults(); faults.Err() == nil; time.Sleep(200 * time.Millisecond) {
		_, err := db.Exec("INSERT INTO orders VALUES (?)", len(results))
		results = append(results, err)
	}
	expect.Eventually("the orders can be read", func(context.Context) error {
		var number, rows int
		err := db.QueryRow("SELECT number, COUNT(*) FROM orders GROUP BY number ORDER BY 2 DESC LIMIT 1").Scan(&number, &rows)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		if err == nil {
			expect.Always(rows == 1, "an Exec runs at most once", "order", number, "has", rows, "rows, and its error was", results[number])
		}
		return err
	})
}
