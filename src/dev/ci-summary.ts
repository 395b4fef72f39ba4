// Prints the skips, second attempts and totals of .ci/run: ci-summary.ts EXIT_STATUS FILE…
// Each file is a JSON report of Vitest, or a record of `npm run acceptance`.
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { plural } from '../lib/text.ts';
import {
  type Attempt,
  describeAttempts,
  isFailure,
  listLastAttempts,
} from './acceptance/attempts.ts';
import type { VitestReport } from './acceptance/vitest-report.ts';

const [exitStatus, ...files] = process.argv.slice(2);
const reports = files.map((file): VitestReport | Attempt[] =>
  JSON.parse(readFileSync(file, 'utf8')),
);
const attempts = reports.flatMap((one) => (Array.isArray(one) ? one : []));
const testFiles = reports.flatMap((one) => (Array.isArray(one) ? [] : one.testResults));

const skips = testFiles.flatMap(({ name, assertionResults }) => {
  const skipped = assertionResults.filter(({ status }) => status === 'skipped');
  if (skipped.length === 0) return [];
  return [
    `${path.relative('.', name)} skipped ${plural(skipped.length, 'test')}`,
    ...skipped.map(({ title }) => `  ${title}`),
  ];
});
const statuses = [
  ...testFiles.flatMap(({ assertionResults }) => assertionResults.map(({ status }) => status)),
  ...listLastAttempts(attempts).map((one) => (isFailure(one) ? 'failed' : one.status)),
];
const count = (status: string): number => statuses.filter((one) => one === status).length;
// A failure outside the tests and scenarios, such as a lint error, counts as one failed test.
const failed = Math.max(count('failed'), exitStatus === '0' ? 0 : 1);
const totals = `${count('passed')} passed, ${failed} failed`;
process.stdout.write([...skips, ...describeAttempts(attempts), totals, ''].join('\n'));
