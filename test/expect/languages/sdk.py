"""Makes assertions with Antithesis's SDK, and breaks the one that its argument names."""

import sys

from antithesis.assertions import always, sometimes, unreachable

always(sys.argv[1] != "always", "no money is lost", {"total": 999})
sometimes(False, "the client is lucky", {})
if sys.argv[1] == "unreachable":
    unreachable("a dead end", {})
