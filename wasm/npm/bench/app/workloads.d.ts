export interface Workload {
  name: string;
  operation: string;
  concurrency: number;
  count: number;
  maxRatio: number;
}

export const WORKLOADS: Workload[];
export function run(workload: Workload): Promise<number>;
export function fill(): Promise<void>;
