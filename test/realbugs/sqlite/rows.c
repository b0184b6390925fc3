// Processes that add rows to one database, read them and make checkpoints. Usage: rows PROCESSES PRAGMAS

#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

static sqlite3 *db;
static int device;

// draw returns a random number below limit.
static long long draw(long long limit) {
  unsigned long long bits;
  sqlite3_randomness(sizeof bits, &bits);
  return bits % limit;
}

// check reports a promise. After a broken one, the process stops working.
static void check(int holds, const char *promise, const char *details) {
  if (holds) return;
  dprintf(device, "broken \"%s\" rows.c \"%.*s\"\n", promise, (int)strcspn(details, "\"\\\n"), details);
  for (;;) pause();
}

// succeeded tells success from a database that is locked. Nothing else may happen.
static int succeeded(int code) {
  check(code != SQLITE_CORRUPT && code != SQLITE_NOTADB, "the database is intact", sqlite3_errmsg(db));
  check(code == SQLITE_OK || code == SQLITE_BUSY || code == SQLITE_PROTOCOL, "only locks make a statement fail", sqlite3_errmsg(db));
  return code == SQLITE_OK;
}

static int execute(const char *sql) { return succeeded(sqlite3_exec(db, sql, NULL, NULL, NULL)); }

static void add(int largest) {
  char sql[100];
  long long id = draw(1LL << 48);
  snprintf(sql, sizeof sql, "insert into rows values (%lld, zeroblob(%lld))", id, draw(largest));
  dprintf(device, "add %lld rows %lld\n", id, id);
  dprintf(device, "%s %lld\n", execute(sql) ? "ok" : "unknown", id);
}

static int collect(void *text, int columns, char **values, char **names) {
  sqlite3_str_appendf(text, " %s", values[0]);
  return 0;
}

// query returns the first column of all rows, each after a space, or NULL if the database is locked.
static char *query(const char *sql) {
  sqlite3_str *text = sqlite3_str_new(db);
  sqlite3_str_appendall(text, " ");
  int ok = succeeded(sqlite3_exec(db, sql, collect, text, NULL));
  char *rows = sqlite3_str_finish(text);
  if (ok) return rows;
  sqlite3_free(rows);
  return NULL;
}

static void verify(void) {
  long long id = draw(1LL << 48);
  dprintf(device, "members %lld rows\n", id);
  char *rows = query("select id from rows");
  dprintf(device, "%s %lld%s\n", rows ? "ok" : "failed", id, rows ? rows + 1 : "");
  char *verdict = query("select replace(integrity_check, char(10), ' ') from pragma_integrity_check limit 1");
  if (verdict) check(strcmp(verdict, "  ok") == 0, "the database is intact", verdict + 2);
  sqlite3_free(rows);
  sqlite3_free(verdict);
}

static void work(const char *pragmas, int largest, int pause_us) {
  device = open("/dev/lockstep", O_RDWR);
  succeeded(sqlite3_open("/rows.db", &db));
  sqlite3_busy_timeout(db, draw(2) ? 1000 : 0);
  while (!execute(pragmas) || !execute("create table if not exists rows (id integer primary key, padding blob)")) usleep(draw(10000));
  int checkpoints = 1 + draw(9); // of ten operations
  for (;;) {
    for (int burst = 1 + draw(20); burst > 0; burst--) {
      if (draw(10) < checkpoints) {
        succeeded(sqlite3_wal_checkpoint_v2(db, NULL, draw(4) ? SQLITE_CHECKPOINT_PASSIVE : 1 + draw(3), NULL, NULL));
      } else {
        add(largest);
      }
    }
    if (draw(30) == 0) verify();
    usleep(draw(pause_us));
  }
}

int main(int count, char **args) {
  unsigned char extreme;
  getrandom(&extreme, 1, 0); // SQLite must not be used before a fork
  for (int running = 0;; running--) {
    for (; running < atoi(args[1]); running++) {
      if (fork() == 0) work(args[2], extreme % 4 == 0 ? 10000 : 200, extreme % 4 == 1 ? 2000 : 20000);
    }
    wait(NULL);
  }
}
