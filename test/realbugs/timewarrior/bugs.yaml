install: timewarrior
one-fault: true
bugs:
  - id: "778"
    url: https://github.com/GothenburgBitFactory/timewarrior/issues/778
    promise: Undo takes back the newest visible change
    bad: 1.4.3
