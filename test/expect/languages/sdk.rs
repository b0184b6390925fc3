//! Makes assertions with Antithesis's SDK, and breaks the one that its argument names.

use antithesis_sdk::prelude::*;
use serde_json::json;

fn main() {
    antithesis_init();
    let broken = std::env::args().nth(1).unwrap_or_default();
    assert_always!(broken != "always", "no money is lost", &json!({"total": 999}));
    assert_sometimes!(false, "the client is lucky");
    if broken == "unreachable" {
        assert_unreachable!("a dead end");
    }
}
