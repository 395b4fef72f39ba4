import {
  FORMATS,
  MODELS,
  VOCABULARY,
  type FormatName,
  type Mapping,
  type Word,
} from '../../../checker/index.ts';
import { formatTable } from '../../report/text/table.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { requireOneOf } from '../../plan/flags/flag-values.ts';
import type { JsonFlag } from '../run-args.ts';
import { printJson } from '../output.ts';

/** One example per kind of source: an input entry and the mapping that reads it. */
export const EXAMPLE_MAPPINGS: readonly {
  readonly what: string;
  readonly entry: string;
  readonly format: FormatName;
  readonly mapping: Mapping;
}[] = [
  {
    what: 'A request log with the response in a nested object',
    entry:
      '{"client": "c7", "op": "GET", "id": "x", "begin": 10.5, "end": 12, "reply": {"value": 5}}',
    format: 'json',
    mapping: {
      fields: { process: 'client', f: 'op', key: 'id', start: 'begin', output: 'reply.value' },
      functions: { SET: 'put', GET: 'get' },
      timeUnit: 'ms',
    },
  },
  {
    what: 'Porcupine operations with numeric function codes and separate arguments and results',
    entry:
      '{"ClientId": 0, "Input": {"Op": 1, "Key": "x", "Value": "a"}, "Call": 10, "Output": {}, "Return": 12}',
    format: 'json',
    mapping: {
      fields: { f: 'Input.Op', key: 'Input.Key', input: 'Input.Value', output: 'Output.Value' },
      functions: { '0': 'get', '1': 'put' },
    },
  },
  {
    what: 'An array inside an object, with a separate expected value, an outcome code and a field to ignore',
    entry:
      '{"calls": [{"client": 1, "op": "cas", "was": 1, "value": 2, "rc": 0, "cache_status": "miss", "start": 3, "end": 4}]}',
    format: 'json',
    mapping: {
      operations: 'calls',
      fields: { expected: 'was', outcome: 'rc' },
      types: { '0': 'ok', '1': 'info' },
      ignore: ['cache_status'],
    },
  },
  {
    what: 'A log with the time of each response and a duration, and with rows that are no operations',
    entry: 'logged,op,value,wait\n09:20:40.125,write,5,3\n09:20:41.000,summary,,',
    format: 'csv',
    mapping: {
      fields: { end: 'logged', duration: 'wait' },
      durationUnit: 'ms',
      skip: { op: ['summary'] },
    },
  },
  {
    what: "Tagged operations and results, as Rust's serde writes them, with another name for the key",
    entry: '{"client": 1, "op": {"Fetch": {"id": "x"}}, "result": {"Ok": 5}, "start": 3, "end": 4}',
    format: 'json',
    mapping: { fields: { key: 'op.id' }, functions: { Fetch: 'get' } },
  },
  {
    what: 'A CSV table of messages with other column names',
    entry: 'client,phase,command,argument\n7,request,write,5',
    format: 'csv',
    mapping: {
      fields: { process: 'client', type: 'phase', f: 'command', value: 'argument' },
      types: { request: 'invoke', response: 'ok', timeout: 'info' },
    },
  },
  {
    what: 'Jepsen operations with custom function names',
    entry: '{:process 0, :type :invoke, :f :compare-and-set, :value [1 2]}',
    format: 'edn',
    mapping: { functions: { 'compare-and-set': 'cas', 'get-it': 'read' } },
  },
];

/** `gong explain-format`. @throws UserError (`usage`, GONG-E063) for an unknown model */
export function runExplainFormatCommand(model: string | undefined, flags: JsonFlag): ExitCode {
  if (model !== undefined) requireOneOf('gong explain-format', model, MODELS.keys());
  const models = [...MODELS.values()].filter(({ name }) => model === undefined || name === model);
  if (flags.json === true) {
    const formats = [...FORMATS].map(([name, { about, nil }]) => ({ name, about, nil }));
    const words = models.map(({ name, about }) => ({ name, about, words: VOCABULARY.get(name) }));
    printJson({ schema: 1, formats, models: words });
    return EXIT.pass;
  }
  const lines = [
    ...(model === undefined ? describeFormats() : []),
    ...models.flatMap(({ name, about = '' }) => [
      `${name}: ${about}`,
      ...formatFunctionTable(VOCABULARY.get(name) ?? []),
      '',
    ]),
  ];
  process.stdout.write(lines.join('\n'));
  return EXIT.pass;
}

function describeFormats(): readonly string[] {
  return [
    ...formatTable([
      ['FORMAT', 'DESCRIPTION'],
      ...[...FORMATS].map(([name, { about }]) => [name, about]),
    ]),
    '',
    'The format is detected from the start of the file; --format overrides it. Files may be compressed with',
    'gzip or zstd, stored in a zip or tar archive, and encoded as UTF-8 or UTF-16.',
    '',
    'An operation has a process (a client with one request at a time), a function f and a ' +
      'value. It is recorded',
    'as two ordered events: type invoke, then ok (it took effect), fail (it certainly did ' +
      'not) or info (unknown',
    'outcome, also assumed if the second event is missing). Alternatively, it is one entry ' +
      'with a start and an',
    'end time, and entries may be in any order. The field key selects one of several objects.',
    'A duration, such as latency_ms, can replace the start or the end. Beside a field such as timestamp,',
    '--time-is start or --time-is end says which of the two the time is.',
    'In JSON, an operation may be a tagged variant, and lines that start with # or // are comments.',
    '',
    'If a file uses other names, map them with --mapping FILE. For example:',
    '',
    ...EXAMPLE_MAPPINGS.flatMap(({ what, entry, mapping }) => [
      `${what}:`,
      ...entry.split('\n').map((line) => `    ${line}`),
      ...Object.entries(mapping).map(
        ([name, its], i, { length }) =>
          `  ${i === 0 ? '{' : ' '}${JSON.stringify(name)}: ${JSON.stringify(its)}${i === length - 1 ? '}' : ','}`,
      ),
      '',
    ]),
    'The functions of each model (--model; by default inferred from the functions in the history):',
    '',
  ];
}

function formatFunctionTable(words: readonly Word[]): readonly string[] {
  const rows = words.map(({ f, input, output, says, isObservation }) => [
    f,
    JSON.stringify(input),
    `${JSON.stringify(output)}${isObservation === true ? ', "applied": false' : ''}`,
    says,
  ]);
  return formatTable([['f', 'INVOKE VALUE', 'OK VALUE'], ...rows], { indent: '  ' });
}
