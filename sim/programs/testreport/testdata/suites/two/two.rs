#[test]
fn orders() {
    panic!("no answer");
}

#[allow(non_snake_case)]
mod Health {
    #[test]
    fn lists() {}

    #[test]
    fn pings() {
        panic!("down");
    }
}
