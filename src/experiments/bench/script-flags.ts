/** Reads the pgbench scripts of `--workload`, with `--define` and `--query-mode`. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { PlainText } from '../../../checker/index.ts';
import { usageError } from '../../lib/failure-message.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import { formatSize } from '../../lib/size.ts';
import { errorMessage } from '../../lib/text.ts';
import { requireOneOf } from '../../plan/flags/flag-values.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import type { LoadFlags } from './load-flags.ts';
import { digestLoad, nameEntries, splitWeight } from './own-entries.ts';
import { compileScripts, QUERY_MODES } from './pgbench/compile.ts';
import { VARIABLE_NAME } from './pgbench/expression.ts';
import type { ScriptLoad } from './pgbench/sessions.ts';

const DEFINITION_PATTERN = new RegExp(`^(${VARIABLE_NAME})=(.*)$`, 's');
const DATA_FLAG_NAMES = ['operations', 'keys', 'distribution', 'valueSize'] as const;
const SCRIPT_BYTES_MAX = 2 ** 20;

/** @throws UserError (`usage`): GONG-E890 for the content of a script, and otherwise GONG-E891 */
export function readScripts(
  list: string,
  flags: LoadFlags,
  { system: { target }, seed }: RunPlan,
): ScriptLoad {
  const ignored = DATA_FLAG_NAMES.find((name) => flags[name] !== undefined);
  if (ignored !== undefined)
    throw invalid(
      `a script cannot be used with ${flagOfOption(ignored)}`,
      'a script chooses its own statements, keys and values',
      `remove ${flagOfOption(ignored)}; --define NAME=VALUE sets a variable of the script`,
    );
  const protocol = target.sql?.protocol;
  if (protocol === undefined)
    throw invalid(
      `the target ${target.name} cannot run SQL scripts`,
      "a script needs a built-in target with PostgreSQL's or MySQL's protocol",
      'pass a target such as --target postgres or --target mariadb',
    );
  const queryMode = requireOneOf('--query-mode', flags.queryMode ?? 'simple', QUERY_MODES);
  if (protocol !== 'postgres' && queryMode !== 'simple')
    throw invalid(
      `the target ${target.name} has no query mode ${queryMode}`,
      "only PostgreSQL's protocol has this mode",
      'remove --query-mode',
    );
  const variables = [...new Map((flags.define ?? []).map(parseDefinition))];
  // The path of an existing file may contain commas.
  const listed = existsSync(splitWeight(list).text) ? [list] : list.split(',');
  const details = [`${queryMode} query mode`, ...variables.map((pair) => pair.join('='))];
  const entries = nameEntries(
    listed.map(splitWeight).map(({ text: file, weight }) => ({
      name: path.parse(file).name,
      weight,
      source: `${file} (${details.join(', ')})`,
      file,
      text: readScript(file),
    })),
  );
  const settings = { protocol, queryMode, variables };
  compileScripts(entries, settings);
  // Git may check out the same script with other line ends.
  const work = entries.map(({ weight, text }) => [weight, text.replaceAll('\r\n', '\n')]);
  const digest = digestLoad([work, queryMode, variables.map(String).toSorted()]);
  return { type: 'script', entries, ...settings, digest, usesData: false, seed };
}

/** For a load without scripts. @throws UserError (`usage`, GONG-E891) */
export function refuseScriptFlags(flags: LoadFlags): void {
  const name = (['define', 'queryMode'] as const).find((one) => flags[one] !== undefined);
  if (name === undefined) return;
  throw invalid(
    `${flagOfOption(name)} needs a pgbench script`,
    'the option applies only to files of --workload that end in .sql or .pgbench',
    `pass a script such as --workload ./read.sql, or remove ${flagOfOption(name)}`,
  );
}

function parseDefinition(text: string): readonly [string, string] {
  const [, name, value = ''] = DEFINITION_PATTERN.exec(text) ?? [];
  if (name !== undefined) return [name, value];
  throw invalid(
    `invalid --define ${text}`,
    'the flag takes NAME=VALUE, and a name has letters, digits and underscores, but starts with no digit',
    'for example --define customers=5000',
  );
}

function readScript(file: string): string {
  try {
    const entry = statSync(file);
    // Other processes read the file again, so it cannot be a pipe.
    if (!entry.isFile()) throw new Error('it is not a regular file');
    if (entry.size > SCRIPT_BYTES_MAX)
      throw new Error(`it exceeds ${formatSize(SCRIPT_BYTES_MAX)}; --init loads a schema or data`);
    const decoder = new PlainText();
    const bytes = Buffer.concat([decoder.push(readFileSync(file)), decoder.end()]);
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch (error) {
    throw invalid(
      `cannot read the script "${file}"`,
      errorMessage(error),
      'list files in UTF-8 with optional weights, such as --workload ./read.sql@9,./order.sql@1',
    );
  }
}

function invalid(what: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E891', what, why, fix });
}
