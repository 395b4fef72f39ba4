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
import { oneOf } from '../../experiments/run/flag-values.ts';

/** The options of `gong explain-format` as the parser gives them. */
export interface ExplainFormatFlags {
  readonly json?: boolean;
}

/** Of each kind of source one: an entry as it stands there, and a mapping for it. */
export const MAPPINGS: readonly {
  readonly what: string;
  readonly entry: string;
  readonly format: FormatName;
  readonly mapping: Mapping;
}[] = [
  {
    what: 'A log of requests, with the answer in an object of its own',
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
    what: 'Operations of Porcupine, with numeric function codes and separate arguments and results',
    entry:
      '{"ClientId": 0, "Input": {"Op": 1, "Key": "x", "Value": "a"}, "Call": 10, "Output": {}, "Return": 12}',
    format: 'json',
    mapping: {
      fields: { f: 'Input.Op', key: 'Input.Key', input: 'Input.Value', output: 'Output.Value' },
      functions: { '0': 'get', '1': 'put' },
    },
  },
  {
    what: 'A table of messages under other headings',
    entry: 'client,phase,command,argument\n7,request,write,5',
    format: 'csv',
    mapping: {
      fields: { process: 'client', type: 'phase', f: 'command', value: 'argument' },
      types: { request: 'invoke', response: 'ok', timeout: 'info' },
    },
  },
  {
    what: "Operations of Jepsen's with functions of their own",
    entry: '{:process 0, :type :invoke, :f :compare-and-set, :value [1 2]}',
    format: 'edn',
    mapping: { functions: { 'compare-and-set': 'cas', 'get-it': 'read' } },
  },
];

/**
 * `gong explain-format`: in what a history may be written, and what operations of each model look like.
 *
 * @throws UserError (`usage`, GONG-E063) when there is no such model
 */
export function explainFormatVerb(model: string | undefined, flags: ExplainFormatFlags): ExitCode {
  if (model !== undefined) oneOf('gong explain-format', model, MODELS.keys());
  const models = [...MODELS.values()].filter(({ name }) => model === undefined || name === model);
  if (flags.json === true) {
    const formats = [...FORMATS].map(([name, { about, nil }]) => ({ name, about, nil }));
    const words = models.map(({ name, about }) => ({ name, about, words: VOCABULARY.get(name) }));
    process.stdout.write(`${JSON.stringify({ schema: 1, formats, models: words })}\n`);
    return EXIT.pass;
  }
  const lines = [
    ...(model === undefined ? describeFormats() : []),
    ...models.flatMap(({ name, about = '' }) => [
      `${name}: ${about}`,
      ...describeWords(VOCABULARY.get(name) ?? []).map((line) => `  ${line}`),
      '',
    ]),
  ];
  process.stdout.write(lines.join('\n'));
  return EXIT.pass;
}

function describeFormats(): readonly string[] {
  return [
    ...formatTable([
      ['FORMAT', 'WHAT IT IS'],
      ...[...FORMATS].map(([name, { about }]) => [name, about]),
    ]),
    '',
    'Which one a file has is found by its beginning; --format says it. Files may be packed by gzip or',
    'zstd, or in a zip or tar archive, and saved as UTF-8 or UTF-16.',
    '',
    'An operation has a process (who asked: one thing at a time), a function f and a value. It is told by two',
    'events, of which the order counts: type invoke, and then ok (it happened), fail (it certainly did not) or',
    'info (nobody knows; so, too, where the second event is missing). Or it is told at once, with its start and',
    'end, in any order. key names one of several objects.',
    '',
    'Where a file calls these things differently, --mapping FILE says how. For example:',
    '',
    ...MAPPINGS.flatMap(({ what, entry, mapping }) => [
      `${what}:`,
      ...entry.split('\n').map((line) => `    ${line}`),
      ...Object.entries(mapping).map(
        ([name, its], i, { length }) =>
          `  ${i === 0 ? '{' : ' '}${JSON.stringify(name)}: ${JSON.stringify(its)}${i === length - 1 ? '}' : ','}`,
      ),
      '',
    ]),
    'The functions that each model knows (--model; found by the functions that occur):',
    '',
  ];
}

function describeWords(words: readonly Word[]): readonly string[] {
  return formatTable([
    ['f', 'AT INVOKE', 'AT OK', ''],
    ...words.map(({ f, input, output, says, isObservation }) => [
      f,
      JSON.stringify(input),
      `${JSON.stringify(output)}${isObservation === true ? ', "applied": false' : ''}`,
      says,
    ]),
  ]);
}
