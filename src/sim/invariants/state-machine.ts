import type { Entry, NodeId } from '../../raft/core/types.ts';
import type { StoreResponse, Request, SessionSequenceNumber } from '../../raft/driver/requests.ts';
import type { CommandResult } from '../../raft/kv/result.ts';
import type { ApplyOutcome } from '../../raft/kv/state-machine.ts';
import {
  decodeTimestampedCommand,
  type TimestampedCommand,
} from '../../raft/kv/stamped-command.ts';
import type { ViolationCallback } from './report.ts';

/** The first application of an entry in the cluster. */
interface FirstApplyRecord {
  readonly node: NodeId;
  readonly applied: ApplyOutcome;
}

/** The index, node and result of a session write that took effect. */
interface AppliedSessionWrite {
  readonly index: number;
  readonly node: NodeId;
  readonly result: CommandResult;
}

/**
 * Checks that an entry has the same effect on every node, that each session write takes effect once
 * (thesis §6.3), and that locks have one holder and increasing tokens. The last two checks run only
 * on an entry's first application, since the first check covers the other nodes.
 */
export function makeStateMachineInvariants(report: ViolationCallback): {
  onEntryApplied(node: NodeId, entry: Entry, applied: ApplyOutcome): void;
  onClientRequest(node: NodeId, request: number, what: Request): void;
  onClientResponse(node: NodeId, request: number, answer: StoreResponse): void;
  /** Discards the pending requests of a stopped node. */
  onNodeStopped(node: NodeId): void;
} {
  const firsts = new Map<number, FirstApplyRecord>();
  const effects = new Map<string, AppliedSessionWrite>();
  const checkLocks = makeLockChecker(report);
  const pending = new Map<NodeId, Map<number, SessionSequenceNumber>>();
  return {
    onEntryApplied(node, entry, applied) {
      const first = firsts.get(entry.index);
      if (first !== undefined)
        return checkSameApplyResult(report, entry.index, first, { node, applied });
      firsts.set(entry.index, { node, applied });
      if (entry.client !== undefined) checkAppliedOnce(report, effects, entry, { node, applied });
      checkLocks(node, applied, decodeTimestampedCommand(entry.data));
    },
    onClientRequest(node, request, what) {
      if (what.type !== 'command' || what.session === undefined) return;
      const open = pending.get(node) ?? new Map<number, SessionSequenceNumber>();
      pending.set(node, open.set(request, what.session));
    },
    onClientResponse(node, request, answer) {
      const session = pending.get(node)?.get(request);
      pending.get(node)?.delete(request);
      if (session === undefined || answer.type === 'unknown') return;
      // A rejection before the apply, or for an expired session, is not the result of this sequence
      // number.
      if (answer.type === 'refused' && answer.reason !== 'conflict') return;
      const effect = effects.get(formatSessionWrite(session));
      const reported = responseToResult(answer);
      if (effect !== undefined && formatResult(effect.result) === formatResult(reported)) return;
      const explanation =
        `${node} responded ${formatResult(reported)} to ${formatSessionWrite(session)}, which ` +
        (effect === undefined
          ? 'took no effect'
          : `took effect at index ${effect.index}: ${formatResult(effect.result)}`);
      report('session-once', [node], explanation);
    },
    onNodeStopped(node) {
      pending.delete(node);
    },
  };
}

function checkSameApplyResult(
  report: ViolationCallback,
  index: number,
  first: FirstApplyRecord,
  second: FirstApplyRecord,
): void {
  const [before, now] = [first.applied, second.applied];
  const isSame =
    before.isRepeated === now.isRepeated &&
    formatResult(before.result) === formatResult(now.result);
  if (isSame) return;
  const explanation =
    `entry ${index} returned ${formatResult(now.result)} at ${second.node}, but ` +
    `${formatResult(before.result)} at ${first.node}`;
  report('applied-alike', [first.node, second.node], explanation);
}

function checkAppliedOnce(
  report: ViolationCallback,
  effects: Map<string, AppliedSessionWrite>,
  { index, client }: Entry,
  { node, applied }: FirstApplyRecord,
): void {
  const { result, isRepeated } = applied;
  if (client === undefined || (result.type === 'refused' && result.reason === 'session')) return;
  const name = formatSessionWrite(client);
  const effect = effects.get(name);
  if (!isRepeated && effect === undefined) {
    effects.set(name, { index, node, result });
  } else if (!isRepeated && effect !== undefined) {
    const explanation = `${name} took effect at index ${effect.index}, and again at index ${index}`;
    report('session-once', [node], explanation);
  } else if (effect === undefined) {
    const explanation = `entry ${index} was treated as a duplicate, but its session write never took effect`;
    report('session-once', [node], explanation);
  } else if (formatResult(effect.result) !== formatResult(result)) {
    const explanation =
      `entry ${index} returns ${formatResult(result)} for ${name}, which took effect at index ` +
      `${effect.index}: ${formatResult(effect.result)}`;
    report('session-once', [node], explanation);
  }
}

/** Tracks the lock holders from applied entries and checks the fencing tokens. */
function makeLockChecker(
  report: ViolationCallback,
): (node: NodeId, applied: ApplyOutcome, stamped: TimestampedCommand) => void {
  const held = new Map<string, { readonly token: number; readonly untilMs: number }>();
  let [nowMs, greatest] = [0, -1];
  return (node, { result, isRepeated }, { timeMs, command }) => {
    nowMs = Math.max(nowMs, timeMs);
    if (isRepeated || result.type === 'refused' || !result.applied) return;
    if (command.type === 'acquire') {
      const token = Number(result.value);
      const before = held.get(command.key);
      if (token <= greatest) {
        const explanation = `${node} granted fencing token ${token}, though token ${greatest} had already been granted`;
        report('lock-fenced', [node], explanation);
      } else if (before !== undefined && before.untilMs > nowMs) {
        const explanation =
          `${node} granted lock ${command.key} with token ${token} ` +
          `while it was held with token ${before.token}`;
        report('lock-fenced', [node], explanation);
      }
      greatest = Math.max(greatest, token);
      held.set(command.key, { token, untilMs: nowMs + command.ttlMs });
    } else if (command.type === 'renew' || command.type === 'release') {
      const { key, token } = command;
      if (held.get(key)?.token !== token) {
        const explanation = `${node} accepted a ${command.type} of lock ${key} with token ${token}, which is not the current token`;
        report('lock-fenced', [node], explanation);
      }
      if (command.type === 'release') held.delete(key);
      else held.set(key, { token, untilMs: nowMs + command.ttlMs });
    }
  };
}

function formatSessionWrite(write: Pick<SessionSequenceNumber, 'id' | 'sequence'>): string {
  return `write ${write.sequence} of session ${write.id}`;
}

/** Converts a response into the state machine result that it reports. */
function responseToResult(
  answer: Exclude<StoreResponse, { readonly type: 'unknown' }>,
): CommandResult {
  if (answer.type === 'ok') return { type: 'done', applied: answer.applied, value: answer.value };
  const { error, reason = 'conflict' } = answer;
  return { type: 'refused', reason, error };
}

/** Formats a result canonically, so that results can be compared as strings. */
function formatResult(result: CommandResult): string {
  if (result.type === 'refused') return `a refusal (${result.error})`;
  return `${result.applied ? '' : 'not applied, '}${JSON.stringify(result.value)}`;
}
