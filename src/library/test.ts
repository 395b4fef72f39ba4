/**
 * The entry point `gong/test`: checks concurrent code in the caller's process, in any test runner.
 * docs/guides/library.md has examples.
 *
 * @packageDocumentation
 */
export { assertLinearizable, type AssertOptions } from './assert-linearizable.ts';
export { createRecorder, type Recorder, type RecordOptions } from './recorder.ts';
