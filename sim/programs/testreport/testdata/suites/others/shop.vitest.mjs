import {describe, it} from 'vitest'

describe('shop', () => {
  it('lists', () => {})
  it('pays', () => { throw new Error('charged twice') })
  it.skip('skips', () => {})
  it.fails('is known', () => { throw new Error('later') })
})
