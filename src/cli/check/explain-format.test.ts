import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { HistoryEvent } from '../../../checker/index.ts';
import { streamHistoryEvents } from '../../analysis/histories/events.ts';
import { EXAMPLE_MAPPINGS } from './explain-format.ts';
import { parseReadFlags } from '../../experiments/history/read-flags.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-mapping-'));
afterAll(() => rmSync(directory, { recursive: true }));

function writeInput(name: string, text: string): string {
  const file = join(directory, name);
  writeFileSync(file, text);
  return file;
}

async function readEvents(file: string, mapping: string): Promise<readonly HistoryEvent[]> {
  const all: HistoryEvent[] = [];
  for await (const events of streamHistoryEvents(file, await parseReadFlags({ mapping })))
    all.push(...events);
  return all;
}

test.each(EXAMPLE_MAPPINGS)(
  'the example mapping of gong explain-format reads its example entry: $what',
  async (shown) => {
    const mapping = writeInput('mapping.json', JSON.stringify(shown.mapping));
    const [first] = await readEvents(writeInput('history', `${shown.entry}\n`), mapping);
    expect(first).toMatchObject({
      type: 'invoke',
      f: expect.stringMatching(/^(?:get|put|write|cas)$/),
    });
  },
);

test('a mapping file may start with a byte-order mark', async () => {
  const mapping = writeInput('marked.json', '\uFEFF{"functions": {"SET": "put"}}');
  expect(await parseReadFlags({ mapping })).toEqual({ mapping: { functions: { SET: 'put' } } });
});

test.each([
  ['{"fields": {"proc": "a"}}', /:1:13: /, /"proc"/],
  ['{"fields": {"f": 5}}', /:1:18: /, /"f" must be a string/],
  ['{"timeUnit": "hour"}', /:1:14: /, /ns, us, ms, s/],
  ['// a comment\n{"names": {}}', /:2:2: /, /"names"/],
  ['[]', /:1:1: /, /must be an object/],
  ['{"fields": {', /:1:1\d: /, /./],
])('the invalid mapping %s is rejected with its line and column', async (text, what, why) => {
  await expect(parseReadFlags({ mapping: writeInput('wrong.json', text) })).rejects.toMatchObject({
    code: 'GONG-E264',
    message: expect.stringMatching(what),
    why: expect.stringMatching(why),
  });
});

test('invalid values of --format, --initial and --mapping are rejected with their error codes', async () => {
  await expect(parseReadFlags({ format: 'xml' })).rejects.toMatchObject({ code: 'GONG-E262' });
  await expect(parseReadFlags({ initial: 'zero' })).rejects.toMatchObject({ code: 'GONG-E261' });
  const gone = parseReadFlags({ mapping: join(directory, 'gone') });
  await expect(gone).rejects.toMatchObject({ code: 'GONG-E263' });
});
