// Generates the significance levels for the sequential test of pairs: npm run statistics:levels
import { writeFileSync } from 'node:fs';
import { makeRandom } from '../../../lib/prng.ts';
import { LOOKS_MAX } from '../../../analysis/statistics/repeated-looks.ts';
import { simulateLevels } from './level-table.ts';

const FILE = new URL('../../../analysis/statistics/repeated-levels.ts', import.meta.url);
const SERIES = Number(process.argv[2] ?? 1_000_000);

const rows = simulateLevels({ looks: LOOKS_MAX, series: SERIES, random: makeRandom('levels') });
const text = `/**
 * How strict the first look must be so that all looks together are wrong with this chance. Written by
 * \`npm run statistics:levels\` from ${SERIES.toLocaleString('en')} series of ${LOOKS_MAX} looks.
 */
export const LEVELS: readonly { readonly chance: number; readonly level: number }[] = [
${rows.map(({ chance, level }) => `  { chance: ${chance}, level: ${Number(level.toPrecision(4))} },\n`).join('')}];
`;
writeFileSync(FILE, text);
process.stdout.write(text);
