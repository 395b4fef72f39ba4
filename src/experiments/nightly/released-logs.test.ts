import { globSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { listDecidingRuns } from './failures.ts';
import { NightlyLog } from './log.ts';
import { trackFindings } from './tracked-findings.ts';

const RELEASED = path.join(import.meta.dirname, '../../dev/acceptance/testdata/released');

test.each(globSync('**/nights/log.jsonl', { cwd: RELEASED }).toSorted())(
  'the released log %s keeps its findings open, with their replays',
  (file) => {
    const log = new NightlyLog(path.join(RELEASED, file));
    const names = new Set(listDecidingRuns(log.runs).flatMap(({ finding }) => finding ?? []));
    expect(
      trackFindings(log).map(({ finding, life }) => [finding, life.closed, life.replay?.at]),
    ).toEqual(
      Array.from(names, (name) => [
        name,
        undefined,
        log.replays.findLast(({ finding }) => finding === name)?.at,
      ]),
    );
  },
);
