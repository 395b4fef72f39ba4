import { expect, test } from 'vitest';
import {
  parseBudgetFlag,
  parseDurationFlag,
  parseIntegerFlag,
  parseRateFlag,
  parseSizeFlag,
} from './flag-values.ts';

test('flag values are parsed with their units', () => {
  expect(parseDurationFlag('--duration', '1.5s')).toBe(1_500_000_000);
  expect(parseRateFlag('--rate', '500/s')).toBe(500);
  expect(parseIntegerFlag('--nodes', '5', { min: 1, max: 15 })).toBe(5);
  expect(parseBudgetFlag('--budget', '60s,2GiB')).toEqual({
    timeNs: 60_000_000_000,
    memoryBytes: 2 * 1024 ** 3,
  });
  expect(parseBudgetFlag('--budget', '40s')).toEqual(parseBudgetFlag('--budget', '40s,2GiB'));
  expect(parseSizeFlag('--max-disk', '1.5MiB')).toBe(1.5 * 1024 ** 2);
  expect(parseBudgetFlag('--budget', '100ms,512KiB').memoryBytes).toBe(512 * 1024);
});

test.each<[string, () => unknown]>([
  ['0s', () => parseDurationFlag('--duration', '0s')],
  ['30', () => parseDurationFlag('--duration', '30')],
  ['-5s', () => parseDurationFlag('--duration', '-5s')],
  ['500', () => parseRateFlag('--rate', '500')],
  ['0/s', () => parseRateFlag('--rate', '0/s')],
  ['1e3', () => parseIntegerFlag('--nodes', '1e3', { min: 1, max: 2000 })],
  ['16', () => parseIntegerFlag('--nodes', '16', { min: 1, max: 15 })],
  ['2GB', () => parseSizeFlag('--max-disk', '2GB')],
  ['0MiB', () => parseSizeFlag('--max-disk', '0MiB')],
  ['60s,', () => parseBudgetFlag('--budget', '60s,')],
  ['2GiB,60s', () => parseBudgetFlag('--budget', '2GiB,60s')],
  ['60s,2GB', () => parseBudgetFlag('--budget', '60s,2GB')],
  ['0s,1GiB', () => parseBudgetFlag('--budget', '0s,1GiB')],
])('the invalid value %s is rejected with a message that names the flag', (text, parse) => {
  expect(parse).toThrow(new RegExp(`^--[\\w-]+ ${text.replace('/', '.')} is not `));
});
