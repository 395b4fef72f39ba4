import type { Operation } from '../../history/history.ts';
import type { Model } from '../../models/model.ts';
import type { Counterexample } from '../../verdict.ts';
import { Phrases } from '../phrases.ts';
import { FullKeyHistory } from '../full-key-history.ts';

/**
 * A counterexample, prepared for explanation. Strong operations keep their recorded outcomes, and
 * weak ones have unknown outcomes. All lists are in invocation order.
 */
export interface ExplanationContext {
  readonly model: Model;
  /** The strong operations, excluding synthetic ones. */
  readonly strong: readonly Operation[];
  /** All operations, including weak and synthetic ones. */
  readonly all: readonly Operation[];
  /** The strong synthetic operations, which the checker added to establish a state. */
  readonly synthetic: readonly Operation[];
  /** The state before the first operation, if the counterexample starts mid-history. */
  readonly before: Counterexample['before'];
  readonly history: FullKeyHistory;
  readonly phrases: Phrases;
}
