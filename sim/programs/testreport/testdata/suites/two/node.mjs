import {test} from 'node:test'

test('orders', () => { throw new Error('no answer') })
test('Health', async t => {
  await t.test('lists', () => {})
  await t.test('pings', () => { throw new Error('down') })
})
