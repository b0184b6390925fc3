package protocols

import "testing"

func TestSQLNames(t *testing.T) {
	check := func(mysql bool, names map[string]string) {
		for text, want := range names {
			if got := sqlName([]byte(text), mysql); got != want {
				t.Errorf("%q is named %q, want %q", text, got, want)
			}
		}
	}
	check(false, map[string]string{
		`/* a /* b */ delete from secret */ UPDATE ONLY acme."Orders" SET a=1;`: "UPDATE orders",
		`select 'it''s from secret', E'''\' from secret', '\' from t`:           "SELECT t",
		"select $x$ from secret $$ $x$, $1 -- from secret\n from t":             "SELECT t",
		"select 'cut off from secret":                                           "SELECT",
		"select extract(day from a), a is distinct from b from t":               "SELECT t",
		"(select count(*) from (select a from t) u)":                            "SELECT t",
		"select pg_catalog.pg_advisory_lock(7)":                                 "SELECT pg_advisory_lock",
		"with a as (select 1 from b) insert into c select 1":                    "INSERT c",
		"begin; insert into t values (';'); update u set a=1; commit;":          "INSERT t; COMMIT",
		"create unlogged table if not exists tmp_f3a9 (a int)":                  "CREATE TABLE tmp_*",
		"truncate shard12":                   "TRUNCATE shard*",
		`drop table "alice@example.com"`:     "DROP TABLE *",
		"alter user alice password 'secret'": "ALTER USER",
		"commit prepared 'id'":               "COMMIT PREPARED",
		"rollback transaction to s17":        "ROLLBACK TO",
		"-- ping":                            "empty query",
		"secret":                             "query",
	})
	check(true, map[string]string{
		"select \"a\\\" from secret\" # from secret\n, 1--1 from `db`.`t`": "SELECT t",
		"/* /* */ insert ignore t values (1)":                              "INSERT t",
		"xa commit 'id'":                                                   "XA COMMIT",
	})
}
