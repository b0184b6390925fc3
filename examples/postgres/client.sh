# Inserts 1, 2, 3 and so on, and checks that both servers have each row whose insert was acknowledged.
last=0
while [ $last -lt 200 ]; do
  # psql stops at the first error, so the acknowledged inserts are the first ones.
  count=$(seq -f 'insert into acknowledged values (%g) on conflict do nothing; select pg_sleep(0.02);' $((last + 1)) 200 |
    timeout 10 psql -h primary -v ON_ERROR_STOP=1 | grep -c INSERT)
  last=$((last + count))
  sleep 0.3
done

for server in primary standby; do
  for try in $(seq 60); do
    rows=$(timeout 10 psql -h $server -Atc 'select count(*) from acknowledged')
    # The standby may lag behind, but the primary must have all rows as soon as it answers.
    [ "$rows" = 200 ] || { [ $server = primary ] && [ -n "$rows" ]; } && break
    sleep 1
  done
  [ "$rows" = 200 ] || { echo "$server has ${rows:-no} of 200 acknowledged rows"; exit 1; }
done
