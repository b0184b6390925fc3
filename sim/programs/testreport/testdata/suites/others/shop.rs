#[test]
fn lists() {}

#[test]
fn pays() {
    panic!("charged twice");
}

#[test]
#[ignore = "the server is away"]
fn skips() {}
