import type { HistoryEvent, Json } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/history/json.ts';
import { verifyExplanation } from '../../../checker/testing/verify-explanation.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import {
  readFaultVictims,
  type EventWithLineNumber,
  type OperationOrFaultSpan,
  type GeneratedHistoryFile,
} from './random-recording.ts';

/** The process that represents the initial state when explanations are checked. */
const INITIAL_STATE_PROCESS = 9_999;

function formatSeconds(ns: number): string {
  return `${(ns / SECOND).toFixed(3)} s`;
}

/** The oracle for statements about a recording. It shares no code with the reports. */
export class ExplanationOracle {
  readonly recording: GeneratedHistoryFile;
  readonly isTimed: boolean;
  readonly #spellings = new Map<string, Json>();

  constructor(recording: GeneratedHistoryFile) {
    this.recording = recording;
    this.isTimed = recording.style !== 'untimed';
  }

  /** Returns the operation that was invoked in a line. */
  operationAtLine(line: number | string | undefined): OperationOrFaultSpan {
    const found = this.recording.operations.find(({ begin }) => begin.line === Number(line));
    return defined(found, `no operation is invoked in line ${line}`);
  }

  /** Undefined unless the operation was acknowledged. */
  okCompletionOf({ end }: OperationOrFaultSpan): EventWithLineNumber | undefined {
    return end?.type === 'ok' ? end : undefined;
  }

  formatProcess({ begin }: OperationOrFaultSpan): string {
    return `${this.recording.style === 'named' ? 'client-' : 'process '}${begin.process}`;
  }

  /** The reader may reorder the members of an object. Descriptions then use the order of this value. */
  rememberJsonPropertyOrder(value: Json): void {
    this.#spellings.set(canonicalJson(value), value);
  }

  /** The model's description of the recorded call and result. */
  describeOperation(operation: OperationOrFaultSpan): string {
    const { f, key, value, process } = operation.begin;
    const spelled = (each: Json): Json => this.#spellings.get(canonicalJson(each)) ?? each;
    const ok = this.okCompletionOf(operation);
    return this.recording.model.describe({
      id: 0,
      invoke: 0,
      return: 0,
      invokeTime: 0,
      returnTime: 0,
      process: Number(process),
      f,
      key,
      node: undefined,
      servedBy: undefined,
      input: spelled(value),
      outcome: ok === undefined ? 'info' : 'ok',
      output: spelled(ok?.value ?? null),
      applied: ok?.applied ?? true,
    });
  }

  /** Returns the line with which the terminal and `explain.md` present an operation. */
  formatOperationLine(operation: OperationOrFaultSpan): string {
    const { begin } = operation;
    const ok = this.okCompletionOf(operation);
    const servedBy = ok?.servedBy ?? begin.node;
    const served = servedBy === begin.node ? '' : ` (served by ${servedBy})`;
    const end = ok === undefined ? 'never completed' : `to ${this.formatEventTime(ok)}`;
    const when = this.isTimed
      ? `${this.formatEventTime(begin)} ${end}`
      : end.replace(/^to /, 'until ');
    return `line ${begin.line}: ${this.describeOperation(operation)}, ${this.formatProcess(operation)} on ${begin.node}${served}, ${when}`;
  }

  formatEventTime({ time, line }: EventWithLineNumber): string {
    return this.isTimed ? formatSeconds(time) : `line ${line}`;
  }

  /** Returns the faults that were active between an operation's invocation and its response. */
  faultsDuring({ begin, end }: OperationOrFaultSpan): readonly OperationOrFaultSpan[] {
    return this.recording.faults.filter(
      (fault) =>
        fault.begin.index < (end?.index ?? Infinity) &&
        begin.index < (fault.end?.index ?? Infinity),
    );
  }

  /** Formats each fault during an operation as `kill of n1, 0.004 s to the end`. */
  formatFaultsDuring(operation: OperationOrFaultSpan): readonly string[] {
    return this.faultsDuring(operation).map(({ begin, end }) => {
      const until = end === undefined ? 'the end' : this.formatEventTime(end);
      return `${begin.f} of ${readFaultVictims(begin).join(', ')}, ${this.formatEventTime(begin)} to ${until}`;
    });
  }

  /** Checks every claim of a one-sentence explanation about a key. @throws if one is untrue */
  checkExplanation(explanation: string, key: string | null): void {
    const { events, style } = this.recording;
    const wrongNotation = this.isTimed ? /\bline \d/ : /\d (?:n|µ|m)?s\b/;
    if (wrongNotation.test(explanation) || (style === 'named' && /process \d/.test(explanation))) {
      throw new Error(`the file has no such notation: ${explanation}`);
    }
    const standard = explanation
      .replaceAll('client-', 'process ')
      .replaceAll(/\b(in )?line (\d+)/g, (_, at: string | undefined, line: string) => {
        const { time } = defined(events[Number(line) - 1], `line ${line} does not exist`);
        return `${at === undefined ? '' : 'at '}${formatSeconds(time)}`;
      })
      // All events move by a second, so that the initial state has times before them.
      .replaceAll(/\d+\.\d{3} s/g, (time) => formatSeconds((Number.parseFloat(time) + 1) * SECOND))
      .replaceAll(
        ' (at the start of the history)',
        ` by process ${INITIAL_STATE_PROCESS} (0.000 s to 0.001 s)`,
      )
      .replaceAll(
        /(?<=acknowledged|the last) at the start of the history/g,
        ` at 0.001 s by process ${INITIAL_STATE_PROCESS}`,
      )
      .replaceAll('at the start of the history', `by process ${INITIAL_STATE_PROCESS} at 0.000 s`);
    const ofKey = events.filter((each) => each.process !== 'nemesis' && (each.key ?? null) === key);
    const moved = ofKey.map((event) => ({ ...event, time: event.time + SECOND }));
    verifyExplanation(standard, [...this.#initialEvents(), ...moved]);
  }

  /** The initial state as the operation that produces it. */
  #initialEvents(): readonly HistoryEvent[] {
    const { model, reading } = this.recording;
    const initial = reading.firstStates?.all;
    if (initial?.type !== 'known') return [];
    const f = model.functions.find((each) => !['read', 'get'].includes(each));
    const [value = null]: readonly Json[] = f === 'acquire' ? [] : [initial.state].flat();
    const event = {
      index: 0,
      process: INITIAL_STATE_PROCESS,
      f: defined(f, 'the model has no mutation'),
      value,
    };
    return [
      { ...event, type: 'invoke', time: 0 },
      { ...event, type: 'ok', time: MILLISECOND },
    ];
  }
}
