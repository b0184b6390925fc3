/* global describe, it */
let tries = 0
describe('shop', () => {
  it('skips', function () { this.skip() })
  it('is flaky', function () { this.retries(2); if (tries++ === 0) throw new Error('cold') })
  describe('cart', () => {
    it('pays', () => { throw new Error('charged twice') })
    it('adds', () => {})
  })
})
