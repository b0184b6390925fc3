/* global describe, it */
describe('shop', () => {
  it('orders', () => { throw new Error('no answer') })
  it('other', () => {})
})
describe('Health', () => {
  it('lists', () => {
    console.log({id: 1, lines: [{name: 'a long name, so that the object needs several lines', tags: {colour: 'red'}}]})
    console.log(Object.assign(new Error('slow'), {code: 7}))
  })
  it('pings', () => { throw new Error('down') })
})
