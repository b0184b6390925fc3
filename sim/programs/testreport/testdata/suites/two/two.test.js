describe("Health", () => {
  test("lists", () => {});
  test("pings", () => { throw new Error("down"); });
});
test("orders", () => { throw new Error("no answer"); });
test("other", () => {});
