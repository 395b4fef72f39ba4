/** Compiles the pgbench scripts of one load to steps, and refuses what Gong cannot run. */
import type { QueryMode, SqlAccess } from '../../../contracts/sql-session.ts';
import { assertNever } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { usageError } from '../../../lib/failure-message.ts';
import { getOrCreate } from '../../../lib/get-or-create.ts';
import type { UserError } from '../../../lib/user-error.ts';
import { OPERATION_TIMEOUT_NS } from '../load/ledger.ts';
import {
  compileExpression,
  type Expression,
  ScriptSyntaxError,
  VARIABLE_NAME,
} from './expression.ts';
import { type ScriptItem, splitScript, type SqlItem } from './lexer.ts';
import { Statement } from './statement.ts';

export const QUERY_MODES: readonly QueryMode[] = ['simple', 'extended', 'prepared'];

export interface ScriptFile {
  readonly file: string;
  readonly text: string;
}

export interface ScriptSettings {
  readonly protocol: SqlAccess['protocol'];
  readonly queryMode: QueryMode;
  /** The names and values of `--define`. */
  readonly variables: readonly (readonly [string, string])[];
}

/** Continues at `target` unless the condition is true. The target is set at the end of its block. */
interface Branch {
  readonly type: 'branch';
  readonly condition: Expression;
  target: number;
}

/** `label` identifies the step in errors, whose counts ignore numbers such as that of a line. */
export type Step = { readonly label: string } & (
  | { readonly type: 'sql'; readonly statement: Statement; readonly gsetPrefix?: string }
  | { readonly type: 'set'; readonly slot: number; readonly value: Expression }
  | { readonly type: 'sleep'; readonly amount: Expression; readonly unitNs: number }
  | Branch
);

export interface CompiledScripts {
  readonly scripts: readonly (readonly Step[])[];
  /** The index of each variable in `Scope.variables`. All scripts of a client share its variables. */
  readonly slots: ReadonlyMap<string, number>;
}

type Command = Extract<ScriptItem, { type: 'command' }>;

const AUTOMATIC_VARIABLES = ['client_id', 'default_seed', 'random_seed', 'scale'];
const SET_PATTERN = new RegExp(String.raw`^(${VARIABLE_NAME})\s+(.*)$`, 's');
const SLEEP_PATTERN = new RegExp(String.raw`^(\d+|:${VARIABLE_NAME})\s*(us|ms|s)?$`, 'i');
const PREFIX_PATTERN = new RegExp(`^(?:${VARIABLE_NAME})?$`);
const SLEEP_UNITS_NS: Readonly<Record<string, number>> = { us: 1e3, ms: 1e6 };
const LABEL_LENGTH_MAX = 40;
const SUPPORTED = String.raw`Gong runs SQL statements and pgbench's \set, \gset, \if, \elif, \else, \endif and \sleep`;

/** @throws UserError (`usage`, GONG-E890) that names the construct, its file and its line */
export function compileScripts(
  files: readonly ScriptFile[],
  settings: ScriptSettings,
): CompiledScripts {
  const split = files.map(({ file, text }) => ({
    file,
    items: [...splitScript(text, settings.protocol)],
  }));
  const variables = new VariableTable(
    split.flatMap(({ items }) => items),
    settings,
  );
  return {
    scripts: split.map(({ file, items }) =>
      new ScriptCompiler(file, variables, settings).compile(items),
    ),
    slots: variables.slots,
  };
}

/** Knows which variables the scripts can set, and assigns a slot to each name. */
class VariableTable {
  readonly slots = new Map<string, number>();
  readonly #known: Set<string>;
  readonly #gsetPrefixes: string[] = [];

  constructor(items: readonly ScriptItem[], { variables }: ScriptSettings) {
    this.#known = new Set([...AUTOMATIC_VARIABLES, ...variables.map(([name]) => name)]);
    for (const [index, item] of items.entries()) {
      if (item.type !== 'command') continue;
      const [name, before] = [item.name.toLowerCase(), items[index - 1]];
      if (name === 'set') this.#known.add(SET_PATTERN.exec(item.rest)?.[1] ?? '');
      if (name !== 'gset' || before?.type !== 'sql') continue;
      this.#gsetPrefixes.push(item.rest);
      for (const token of before.tokens) if (/^\w/.test(token)) this.#known.add(item.rest + token);
    }
  }

  findSlot(name: string): number {
    return getOrCreate(this.slots, name, () => this.slots.size);
  }

  /** Whether the name is set somewhere, or is a word of a statement with `\gset`. */
  isKnown(name: string): boolean {
    return this.#known.has(name);
  }

  /** Only the server knows the names of the columns that `\gset` stores. */
  canBeSet(name: string): boolean {
    return this.isKnown(name) || this.#gsetPrefixes.some((prefix) => name.startsWith(prefix));
  }
}

class ScriptCompiler {
  readonly #file: string;
  readonly #variables: VariableTable;
  readonly #settings: ScriptSettings;
  readonly #steps: Step[] = [];
  /** The open `\if` blocks. `skip` leaves the current part, and is undefined after `\else`. */
  readonly #blocks: { line: number; skip: Branch | undefined; exits: Branch[] }[] = [];
  #line = 1;

  constructor(file: string, variables: VariableTable, settings: ScriptSettings) {
    this.#file = file;
    this.#variables = variables;
    this.#settings = settings;
  }

  compile(items: readonly ScriptItem[]): readonly Step[] {
    for (const [index, item] of items.entries()) {
      this.#line = item.line;
      switch (item.type) {
        case 'sql':
          this.#addStatement(item);
          break;
        case 'command':
          this.#addCommand(item, items[index - 1]);
          break;
        case 'unclosed':
          throw this.#refuse(`${item.opening} has no end`, 'close the quote or the comment');
        default:
          assertNever(item);
      }
    }
    const open = this.#blocks.at(-1);
    this.#line = open?.line ?? 1;
    if (open !== undefined) throw this.#refuse('\\if has no \\endif', 'add \\endif');
    if (items.length === 0) throw this.#refuse('the script is empty', 'add a statement');
    return this.#steps;
  }

  #addStatement({ text, tokens, references }: SqlItem): void {
    const { queryMode } = this.#settings;
    const words = tokens.join(' ');
    const [, stream] = /(?:^|; )copy\b.* (from stdin|to stdout)\b/s.exec(words) ?? [];
    if (stream !== undefined)
      throw this.#refuse(`COPY ${stream.toUpperCase()} is not supported`, 'use INSERT or SELECT');
    if (tokens[0] === 'delimiter')
      throw this.#refuse('DELIMITER is not supported', 'create routines before the benchmark');
    const [psqlForm, quotedName = ''] = /(?<!['"] ): ['"](\w+)['"]/.exec(words) ?? [];
    if (psqlForm !== undefined && this.#variables.isKnown(quotedName))
      throw this.#refuse(`psql's ${psqlForm.replace(' ', '')} is not supported`, "write ':name'");
    const isSimple = queryMode === 'simple';
    if (!isSimple && tokens.includes('\\;'))
      throw this.#refuse(`\\; does not work in the ${queryMode} query mode`, 'use ; instead');
    const uses = references.flatMap(({ name, offset, place }) => {
      if (place === 'code') return [{ name, offset, slot: this.#read(name), isRequired: true }];
      const isVariable = place !== 'comment' && this.#variables.isKnown(name);
      if (!isSimple && !isVariable) return [];
      if (!isSimple && place === 'quoted')
        throw this.#refuse(
          `:${name} is in quotes, where the ${queryMode} query mode cannot pass a parameter`,
          'remove the quotes, or use --query-mode simple',
        );
      return [{ name, offset, slot: this.#variables.findSlot(name), isRequired: !isSimple }];
    });
    const label = text.replaceAll(/\s+/g, ' ').slice(0, LABEL_LENGTH_MAX);
    this.#steps.push({ type: 'sql', label, statement: new Statement(text, uses) });
  }

  #addCommand({ name, rest, line }: Command, before: ScriptItem | undefined): void {
    const command = name.toLowerCase();
    const malformed = (form: string): UserError =>
      this.#refuse(`\\${command} has invalid arguments`, `write \\${command}${form}`);
    if (command === 'set') {
      const [, variable, expression = ''] = SET_PATTERN.exec(rest) ?? [];
      if (variable === undefined) throw malformed(' NAME EXPRESSION');
      const [slot, value] = [this.#variables.findSlot(variable), this.#compile(expression)];
      this.#steps.push({ type: 'set', label: `\\set ${variable}`, slot, value });
    } else if (command === 'sleep') {
      const [, amount, unit = ''] = SLEEP_PATTERN.exec(rest) ?? [];
      if (amount === undefined) throw malformed(' 10 ms, with an integer or a variable');
      const unitNs = SLEEP_UNITS_NS[unit.toLowerCase()] ?? SECOND;
      if (Number(amount) * unitNs >= OPERATION_TIMEOUT_NS)
        throw this.#refuse(
          `\\sleep exceeds the time limit of a transaction, ${OPERATION_TIMEOUT_NS / SECOND} s`,
          'shorten the pause, or limit the load with --rate',
        );
      this.#steps.push({ type: 'sleep', label: '\\sleep', amount: this.#compile(amount), unitNs });
    } else if (command === 'gset') {
      const last = this.#steps.pop();
      if (before?.type !== 'sql' || last?.type !== 'sql')
        throw this.#refuse('\\gset follows no statement', 'put it at the end of a query');
      if (!PREFIX_PATTERN.test(rest)) throw malformed(', with at most a prefix for the names');
      this.#steps.push({ ...last, gsetPrefix: rest });
    } else if (command === 'if') {
      this.#blocks.push({ line, skip: this.#addBranch(this.#compile(rest)), exits: [] });
    } else if (command === 'elif' || command === 'else' || command === 'endif') {
      if (command !== 'elif' && rest !== '') throw malformed(' on a line of its own');
      this.#endPart(command, rest);
    } else {
      // The arguments are omitted, because they may include a password.
      throw this.#refuse(`\\${name} is not supported`, 'remove or replace the command');
    }
  }

  #endPart(command: 'elif' | 'else' | 'endif', condition: string): void {
    const block = this.#blocks.at(-1);
    if (block === undefined) throw this.#refuse(`\\${command} has no \\if`, 'add \\if before it');
    if (command === 'endif') {
      for (const branch of [block.skip ?? [], block.exits].flat())
        branch.target = this.#steps.length;
      this.#blocks.pop();
      return;
    }
    if (block.skip === undefined)
      throw this.#refuse(`\\${command} follows \\else`, 'make \\else the last part of its block');
    block.exits.push(this.#addBranch(() => false));
    block.skip.target = this.#steps.length;
    block.skip = command === 'elif' ? this.#addBranch(this.#compile(condition)) : undefined;
  }

  #addBranch(condition: Expression): Branch {
    const branch = { type: 'branch' as const, label: '\\if', condition, target: 0 };
    this.#steps.push(branch);
    return branch;
  }

  #compile(expression: string): Expression {
    try {
      return compileExpression(expression, (name) => this.#read(name));
    } catch (error) {
      if (!(error instanceof ScriptSyntaxError)) throw error;
      throw this.#refuse(error.message, "correct the expression; pgbench's manual has the syntax");
    }
  }

  #read(name: string): number {
    if (this.#variables.canBeSet(name)) return this.#variables.findSlot(name);
    throw this.#refuse(
      `the variable ${name} is never set`,
      `pass --define ${name}=VALUE, or add \\set ${name} to the script`,
    );
  }

  #refuse(problem: string, fix: string): UserError {
    const what = `${this.#file}, line ${this.#line}: ${problem}`;
    return usageError({ code: 'GONG-E890', what, why: SUPPORTED, fix });
  }
}
