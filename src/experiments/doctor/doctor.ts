import { probeNamespaceSupport } from '../../clusters/netns/tools.ts';
import { findFilterProblem } from '../../clusters/native/support.ts';
import { diagnose, type Diagnosis } from './diagnosis.ts';
import { probeDockerEngine } from './containers.ts';
import { probeEtcd, probeMachine } from './machine.ts';
import { describeDiagnosis } from './text.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { type ExperimentControl, type ExperimentResult, sendResult, waitFor } from '../control.ts';

export interface DoctorFlags {
  readonly resultsDir: string;
  readonly json?: boolean;
}

export interface DoctorJson extends Diagnosis {
  readonly schema: 1;
}

export async function runDoctorCommand(
  { resultsDir }: DoctorFlags,
  control: ExperimentControl,
): Promise<ExperimentResult<DoctorJson>> {
  const [machine, engine] = await waitFor(
    control,
    'inspecting this machine and the container engine',
    Promise.all([probeMachine(resultsDir), probeDockerEngine()]),
  );
  control.signal.throwIfAborted();
  const diagnosis = diagnose({
    machine,
    engine,
    etcd: probeEtcd(),
    namespaces: probeNamespaceSupport(),
    filterProblem: findFilterProblem(true),
    tracerProblem: findFilterProblem(true, 'clock'),
  });
  const json: DoctorJson = { schema: 1, ...diagnosis };
  sendResult(control, json, (stream) => describeDiagnosis(diagnosis, stream));
  return { exit: diagnosis.isFit ? EXIT.pass : EXIT.infrastructure, json };
}
