// A suite for the real Jest.
test("ok", () => console.log("hello"));
describe("pay", () => {
  test.each(["1", "a b"])("%s", (text) => {
    if (text !== "1") throw new Error("twice");
  });
});
test.skip("skip", () => {});
