// Generates the significance levels for the sequential test of pairs: npm run statistics:levels
import { writeFileSync } from 'node:fs';
import { makeRandom } from '../../../lib/prng.ts';
import { INTERIM_ANALYSES_MAX } from '../../../analysis/statistics/sequential-testing.ts';
import { simulateSignificanceLevels } from './level-table.ts';

const OUTPUT_FILE_URL = new URL('../../../analysis/statistics/repeated-levels.ts', import.meta.url);
const SIMULATED_SERIES_COUNT = Number(process.argv[2] ?? 1_000_000);

const rows = simulateSignificanceLevels({
  testCount: INTERIM_ANALYSES_MAX,
  series: SIMULATED_SERIES_COUNT,
  random: makeRandom('levels'),
});
const text = `/**
 * How strict the first look must be so that all looks together are wrong with this chance. Written by
 * \`npm run statistics:levels\` from ${SIMULATED_SERIES_COUNT.toLocaleString('en')} series of ${INTERIM_ANALYSES_MAX} looks.
 */
export const LEVELS: readonly { readonly chance: number; readonly level: number }[] = [
${rows.map(({ chance, level }) => `  { chance: ${chance}, level: ${Number(level.toPrecision(4))} },\n`).join('')}];
`;
writeFileSync(OUTPUT_FILE_URL, text);
process.stdout.write(text);
