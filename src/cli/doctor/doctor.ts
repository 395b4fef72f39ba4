import { probeNamespaceSupport } from '../../clusters/netns/tools.ts';
import { diagnose, type Diagnosis } from '../../experiments/doctor/diagnosis.ts';
import { probeDockerEngine } from '../../experiments/doctor/containers.ts';
import { probeEtcd, probeMachine } from '../../experiments/doctor/machine.ts';
import { describeDiagnosis } from '../../experiments/doctor/text.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';

export interface DoctorFlags {
  readonly resultsDir: string;
  readonly json?: boolean;
}

export interface DoctorJson extends Diagnosis {
  readonly schema: 1;
}

export async function runDoctorCommand({ resultsDir, json }: DoctorFlags): Promise<ExitCode> {
  const [machine, engine] = await Promise.all([probeMachine(resultsDir), probeDockerEngine()]);
  const diagnosis = diagnose({
    machine,
    engine,
    etcd: probeEtcd(),
    namespaces: probeNamespaceSupport(),
  });
  const asJson: DoctorJson = { schema: 1, ...diagnosis };
  process.stdout.write(
    json === true ? `${JSON.stringify(asJson)}\n` : describeDiagnosis(diagnosis, process.stdout),
  );
  return diagnosis.isFit ? EXIT.pass : EXIT.infrastructure;
}
