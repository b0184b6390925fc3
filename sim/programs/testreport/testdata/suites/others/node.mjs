import {describe, it} from 'node:test'

describe('shop', () => {
  it('lists', () => {})
  it('pays', () => { throw new Error('charged twice') })
  it('skips', t => t.skip('the server is away'))
  it('is known', {todo: true}, () => { throw new Error('later') })
})
it('stands alone', () => {})
