import {test} from 'node:test'

test('balance', async t => {
  await t.test('prepares', () => {})
  throw new Error('charged twice')
})
