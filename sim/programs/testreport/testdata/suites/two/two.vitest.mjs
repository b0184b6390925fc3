import {describe, it} from 'vitest'

it('orders', () => { throw new Error('no answer') })
describe('Health', () => {
  it('lists', () => {})
  it('pings', () => { throw new Error('down') })
})
