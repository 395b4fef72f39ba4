import { expect, test } from 'vitest';
import { integerParser, byteSizeParser } from '../lib/setting-forms.ts';
import { defineSettings } from './define-settings.ts';

const { parse, resolve } = defineSettings<{ replicas: number; quotaBytes: number }>(
  'store',
  'GONG-E227',
  {
    replicas: {
      type: integerParser(1, 9),
      default: '3',
      help: 'the replica count',
      format: String,
    },
    quotaBytes: {
      name: 'quota',
      type: byteSizeParser('1KiB', '1GiB'),
      default: '1MiB',
      help: 'the limit',
    },
  },
  { unknownCode: 'GONG-E226' },
);

test('parsing settings applies the default of each omitted setting', () => {
  expect(parse({ 'store.quota': '2KiB' })).toEqual({ replicas: 3, quotaBytes: 2048 });
});

test('resolved settings keep the input unless the setting defines a format', () => {
  expect(resolve({ 'store.replicas': '05', 'store.quota': '2048KiB' })).toEqual({
    'store.replicas': '5',
    'store.quota': '2048KiB',
  });
});

test.each([
  [{ 'store.quotaBytes': '1MiB' }, 'GONG-E226'],
  [{ 'store.replicas': '0' }, 'GONG-E227'],
])('the settings %j are rejected with %s', (settings, code) => {
  expect(() => resolve(settings)).toThrow(expect.objectContaining({ code }) as Error);
});
