# Uses each part of the format as a shell does, and then breaks what its argument names.
say() { echo "$@" >/dev/lockstep; }
say version 1
say put 1 key new
say ok 1
say sometimes '"the shell has waited"'
exec 3<>/dev/lockstep
echo wait faults >&3 && read -r answer <&3 && [ "$answer" = faults ] && say held '"the shell has waited"'
case $1 in
  assertion) say broken '"no money is lost"' shell.sh '"the total is 999"' ;;
  operation) say get 2 key && say ok 2 old ;;
  line) say always no money is lost ;;
  newline) printf 'get 2 key' >/dev/lockstep ;;
  fault) echo fault 3 crash nobody 1s >&3 && read -r answer <&3 ;;
  late) echo late 4 >&3 && read -r answer <&3 && say broken '"the server recovers"' ;;
  folder) echo '{"antithesis_assert": {"assert_type": "always", "hit": true, "condition": false, "message": "no money is lost"}}' >>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl" ;;
esac
