import { plainName } from '../format/plain-name.ts';
import { type Level, LEVELS } from './levels.ts';

/** Other names of levels: Elle's and Adya's, and common short forms. */
const ALIASES: Readonly<Record<Level, readonly string[]>> = {
  'read-uncommitted': ['PL-1'],
  'read-committed': ['PL-2'],
  'snapshot-isolation': ['PL-SI', 'SI', 'snapshot'],
  'repeatable-read': ['PL-2.99'],
  serializable: ['PL-3', '1SR'],
  'strong-session-snapshot-isolation': ['strong-session-SI'],
  'strong-session-serializable': ['strong-session-1SR'],
  'strong-snapshot-isolation': ['strong-SI'],
  'strict-serializable': ['PL-SS', 'strong-serializable', 'strict-1SR', 'strong-1SR'],
};

/** The level that a name means, in any letter case and with any separators: `READ COMMITTED`. */
export function levelCalled(name: string): Level | undefined {
  const plain = plainName(name).replace(/serializability$/, 'serializable');
  return LEVELS.find((level) => [level, ...ALIASES[level]].some((its) => plainName(its) === plain));
}
