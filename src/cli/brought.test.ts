import { join } from 'node:path';
import { expect, test } from 'vitest';
import { UserError } from '../lib/user-error.ts';
import { judgeFile } from '../analysis/judge/index.ts';
import { parseReadFlags } from '../experiments/history/read-flags.ts';
import {
  SAMPLE_HISTORY_FOLDER,
  readSampleHistories,
  type SampleHistory,
} from '../dev/testing/brought.ts';

async function checkFile(
  file: string,
  flags: SampleHistory['flags'] = {},
): Promise<readonly unknown[]> {
  const { model, mapping, ...more } = flags;
  const theirs = mapping === undefined ? {} : { mapping: join(SAMPLE_HISTORY_FOLDER, mapping) };
  try {
    const reading = await parseReadFlags({ ...more, ...theirs });
    const { verdict, remarks } = await judgeFile(join(SAMPLE_HISTORY_FOLDER, file), {
      model,
      reading,
    });
    return [verdict.valid, JSON.stringify([remarks, verdict.failures])];
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return [null, `${error.message}\n${error.why}\n${error.fix}`];
  }
}

test.each(readSampleHistories())('$claim ($file)', async ({ file, valid, says = '', flags }) => {
  expect(await checkFile(file, flags)).toEqual([valid, expect.stringMatching(new RegExp(says))]);
});
