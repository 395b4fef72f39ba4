/**
 * Runs an API server. Usage: `node wrapper.ts JSON`.
 *
 * An API server that cannot reach etcd during its start gives up, and relies on the kubelet to
 * start it again. This wrapper does the same. Other fatal errors count as crashes by their log lines.
 */
import { runAndExit, type WrappedProgram } from '../relay/run-and-exit.ts';

const KLOG_FATAL_EXIT_CODE = 255;

// Gong generated this argument, so it needs no validation.
await runAndExit(JSON.parse(process.argv[2] ?? '') as WrappedProgram, KLOG_FATAL_EXIT_CODE);
