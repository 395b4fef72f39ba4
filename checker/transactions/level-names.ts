import { normalizeName } from '../format/normalize-name.ts';
import { type Level, LEVELS } from './levels.ts';

/** Alternative level names: those of Elle and Adya, and common abbreviations. */
const ISOLATION_LEVEL_ALIASES: Readonly<Record<Level, readonly string[]>> = {
  'read-uncommitted': ['PL-1'],
  'read-committed': ['PL-2'],
  'strong-session-read-committed': ['strong-session-PL-2', 'read-committed-with-sessions'],
  'monotonic-atomic-view': ['MAV'],
  'strong-session-monotonic-atomic-view': ['strong-session-MAV'],
  'read-atomic': ['RA'],
  causal: ['TCC', 'causal-consistency', 'transactional-causal-consistency'],
  'snapshot-isolation': ['PL-SI', 'SI', 'snapshot'],
  'repeatable-read': ['PL-2.99'],
  serializable: ['PL-3', '1SR'],
  'strong-session-snapshot-isolation': ['strong-session-SI'],
  'strong-session-serializable': ['strong-session-1SR'],
  'strong-snapshot-isolation': ['strong-SI'],
  'strict-serializable': ['PL-SS', 'strong-serializable', 'strict-1SR', 'strong-1SR'],
};

/** Parses a level name, ignoring case and separators, as in `READ COMMITTED`. */
export function parseLevel(name: string): Level | undefined {
  const normalized = normalizeName(name).replace(/serializability$/, 'serializable');
  return LEVELS.find((level) =>
    [level, ...ISOLATION_LEVEL_ALIASES[level]].some((alias) => normalizeName(alias) === normalized),
  );
}
