import type { Json } from '../../history/history.ts';
import { canonicalJson, listOf } from '../../history/json.ts';
import { type Model, REJECTED } from '../model.ts';
import { show } from '../register.ts';
import { describeCall } from '../describe.ts';
import { explain } from './violation.ts';
import { type Call, FUNCTIONS, isWrite, validateCall, EXAMPLES } from './calls.ts';
import { extractFacts } from './facts.ts';
import { Ledger } from './ledger.ts';

/**
 * A namespace of objects, as Kubernetes stores them in etcd. `EXAMPLES` lists the operations, and
 * `RULES` the guarantees.
 *
 * Clients cannot know the store's state: other namespaces consume revisions, leases expire, and an
 * indeterminate write has an unknown revision. The model's state is therefore the sorted list of
 * calls so far. An operation is rejected if it contradicts an earlier one or shows an unexplained
 * change. Every rejection is a real violation, but two kinds may be missed: one that takes three
 * responses to show, unless a watch covers their revisions, and an indeterminate create that took
 * effect twice.
 */
export const kubernetes: Model = {
  name: 'kubernetes',
  about: 'objects with revisions: lists, watches, conditional writes and leases',
  functions: FUNCTIONS,
  words: EXAMPLES,
  initial: [],
  malformed: validateCall,
  step(state, operation) {
    if (isNoOp(operation)) return state;
    if (buildLedger(state).check(extractFacts(operation)) !== undefined) return REJECTED;
    return [...textsOf(state), textOf(operation)].toSorted();
  },
  replay() {
    const ledger = new Ledger();
    return {
      apply(operation) {
        if (isNoOp(operation)) return true;
        const facts = extractFacts(callOf(operation));
        if (ledger.check(facts) !== undefined) return false;
        ledger.add(facts);
        return true;
      },
      state: () => ledger.entries.map(({ call }) => textOf(call)).toSorted(),
    };
  },
  isReadOnly: isNoOp,
  effectKey: textOf,
  describe: (operation) =>
    describeCall(operation, `${operation.applied ? '' : 'refused: '}${show(operation.output)}`),
  reportState: (state) => ({ revision: revisionOf(state) }),
  describeState: (state) => `revision ${revisionOf(state)}`,
  explainRejection(state, operation) {
    const facts = extractFacts(operation);
    const breach = buildLedger(state).check(facts);
    if (breach === undefined) return 'it violates no rule';
    return explain(breach, (who) => (who === facts ? 'it' : `an earlier ${who.call.f}`));
  },
};

/** A completed list or watch is not a no-op, because later responses must agree with it. */
function isNoOp({ f, outcome }: Call): boolean {
  return f === 'grant' || (outcome === 'info' && !isWrite(f) && f !== 'revoke');
}

function callOf({ f, input, output, outcome, applied }: Call): Call {
  return { f, input, output, outcome, applied };
}

function textOf(call: Call): string {
  return canonicalJson(callOf(call));
}

function textsOf(state: Json): readonly string[] {
  return listOf(state) as readonly string[];
}

function buildLedger(state: Json): Ledger {
  const ledger = new Ledger();
  for (const text of textsOf(state)) ledger.add(extractFacts(JSON.parse(text) as Call));
  return ledger;
}

function revisionOf(state: Json): number {
  return buildLedger(state).entries.reduce((most, { revision = 0 }) => Math.max(most, revision), 0);
}
