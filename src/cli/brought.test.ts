import { join } from 'node:path';
import { expect, test } from 'vitest';
import { UserError } from '../lib/user-error.ts';
import { judgeFile } from '../analysis/judge/index.ts';
import { readingOf } from './check/read-flags.ts';
import { BROUGHT_FOLDER, readBrought, type Brought } from '../dev/testing/brought.ts';

async function judged(file: string, flags: Brought['flags'] = {}): Promise<readonly unknown[]> {
  const { model, mapping, ...more } = flags;
  const theirs = mapping === undefined ? {} : { mapping: join(BROUGHT_FOLDER, mapping) };
  try {
    const reading = await readingOf({ ...more, ...theirs });
    const { verdict, remarks } = await judgeFile(join(BROUGHT_FOLDER, file), { model, reading });
    return [verdict.valid, JSON.stringify([remarks, verdict.failures])];
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return [null, `${error.message}\n${error.why}\n${error.fix}`];
  }
}

test.each(readBrought())('$claim ($file)', async ({ file, valid, says = '', flags }) => {
  expect(await judged(file, flags)).toEqual([valid, expect.stringMatching(new RegExp(says))]);
});
