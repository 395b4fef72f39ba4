import type { Correction } from './differences.ts';

const UP_TO_0_4 = ['f3bc6c8', '6fe360b'];
const [ONLY_F3BC6C8, ONLY_0_4] = [['f3bc6c8'], ['6fe360b']];

/** Every deliberate difference from a release. The scenario prints the kit, name and change of any other. */
export const CORRECTIONS: readonly Correction[] = [
  {
    changelog: 'GONG-E635',
    kits: UP_TO_0_4,
    probes: /, mismatch |(?<!edn), another written value/,
    changes: ['0 → 64', '1 → 64', 'true → error', 'false → error'],
  },
  {
    changelog: 'GONG-E636',
    kits: UP_TO_0_4,
    probes: /^check kv, (?:marker \w+|\w+ tags) #/,
    changes: ['1 → 64'],
  },
  {
    changelog: '`set` and `del`',
    kits: UP_TO_0_4,
    probes: /^check kv, cache commands/,
    changes: ['64 → 0', '64 → 1'],
  },
  {
    changelog: 'such as revisions',
    kits: ONLY_0_4,
    probes: /^check .*, (?:revisions|entity tags|response headers|message ids|list lengths)/,
    changes: ['64 → 0'],
  },
  {
    changelog: '`keyOf` splits each key',
    kits: UP_TO_0_4,
    probes: /^(?:check custom model|checkHistory) document, two keys/,
    changes: ['1 → 0', '0 → 0', '1 → 1', 'false → true', 'true → true', 'false → false'],
  },
  {
    changelog: 'predicate',
    kits: UP_TO_0_4,
    probes: /^(?:assertLinearizable|checkModel) tickets[, ]/,
    changes: ['TypeError → passes', 'TypeError → violation', 'TypeError → returns'],
  },
  {
    changelog: 'every mutation failed',
    kits: ONLY_0_4,
    probes: /^assertLinearizable register, failed writes/,
    changes: ['passes → rejects'],
  },
  {
    changelog: '`:final?` marks a final read',
    kits: ONLY_0_4,
    probes: /^check eventual .*, (?:flagged final reads|restarted nodes),/,
    changes: ['2 → 1', '2 → 2'],
  },
  {
    changelog: 'An active fault',
    kits: ONLY_0_4,
    probes: /^check eventual .*, unhealed partition,/,
    changes: ['1 → 2', '2 → 2'],
  },
  {
    changelog: 'A history without a success proves nothing',
    kits: ONLY_0_4,
    probes: /^check eventual .*, no success,/,
    changes: ['2 → 5'],
  },

  {
    changelog: 'More layouts of histories',
    kits: ONLY_F3BC6C8,
    probes: /json rows in an object|nested json rows|separate cas fields/,
    changes: ['64 → 0', '64 → 1', 'error → read', 'error → true', 'error → false', 'read → read'],
  },
  {
    changelog: '`found: false`, `is_null` and `not_found` mean an absent key',
    kits: ONLY_F3BC6C8,
    probes: /found flags|not-found statuses/,
    changes: ['1 → 0', '1 → 1', '64 → 0', '64 → 1', 'error → read', 'read → read'],
  },
  {
    changelog: 'with possibly unread outcomes are rejected',
    kits: ONLY_F3BC6C8,
    probes: /^check register, (?:previous values|return codes)/,
    changes: ['0 → 64', '1 → 64'],
  },
  {
    changelog: '`--allow` fails only if every order of writes has a forbidden anomaly',
    kits: ONLY_F3BC6C8,
    probes: /^check list-append, edn, --allow /,
    changes: ['1 → 0', '1 → 2'],
  },
  {
    changelog: "applies a model's `keyOf`",
    kits: ONLY_F3BC6C8,
    probes: /^checkHistory document, one object/,
    changes: ['false → true', 'true → true', 'false → false'],
  },
  {
    changelog: '`gong/checker` throws a `TypeError` for invalid input',
    kits: ONLY_F3BC6C8,
    probes: /^checkHistory register, foreign functions/,
    changes: ['true → TypeError', 'false → TypeError'],
  },
];
