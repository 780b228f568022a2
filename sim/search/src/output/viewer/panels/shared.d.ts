// The types of the panels: the data that page_data.rs writes, and the functions of the other scripts that panels use.

export type Box = HTMLElement;
export type Canvas = HTMLCanvasElement;

/** Time, step, node, kind and text. */
export type Line = [number, number, number | null, string, string];

export interface Period {
  from: number;
  until: number;
  line: number;
}

export interface Operation extends Period {
  client: number;
  end: number | null;
  outcome: "ok" | "fail" | "info" | null;
  is_involved: boolean;
}

export interface Step {
  at: number;
  node: number | null;
  is_fact: boolean;
  text: string;
  message: string | null;
  line: number;
  lines: number[];
  /** Only for a note of a server. */
  note?: "stall" | "other";
  /** Only for what a client prints or states: its text on the lane of that client. */
  client_text?: string;
  /** Only in a recorded history: the end of the operation, and its times as the file has them. */
  until?: number;
  times?: string;
}

export type Hop = { at: number; line: number; value: string; text: string } & (
  | { kind: "packet"; from: string; to: string }
  | {
      kind: "write";
      node: string;
      file: string;
      until: number | null;
      end: "synced" | "spared" | "lost" | null;
      is_value: boolean;
    }
  | { kind: "loss"; node: string; file: string }
  | { kind: "answer"; node: string | null; client: string; is_wrong: boolean }
);

export interface Why {
  lead: string[];
  notes: string[];
  steps: Step[];
  path: Hop[];
}

export interface Run {
  headline: string;
  services?: string[];
  fault?: number;
  packets?: [number, string][];
  start?: number;
  end: number;
  lines: Line[];
  absences: (Period & { node: number; paused: boolean })[];
  cuts: (Period & { text: string })[];
  calls: { client: number; node: number; what: string; line: number }[];
  client_lines?: [number, number][];
  operations: Operation[];
  wrong: number | null;
  cycle?: { label: string; operation: number | null; reason: string }[];
  why: Why | null;
  processes: string[] | null;
  sources?: ({ place: string; time: string | null; text: string } | null)[];
}

export interface Origin {
  commands: string[];
  sweep: string | null;
}

/** A row of the sequence diagram. */
export interface Row {
  at: number;
  line: number;
  /** The class of its mark. A `band` crosses all lanes. */
  shape: string;
  /** A host such as `c1` or `n2`, or a disk such as `n2 disk`. */
  lane: string | null;
  /** The lane at which its arrow starts. */
  from?: string;
  /** A few words at its mark or arrow. */
  label: string;
  text: string;
  /** That of an operation that starts. */
  command?: string;
  /** The value of the path that it is about. */
  value?: string;
  /** If not all rows fit, those of the lowest rank are left out. Those of an infinite rank always stay. */
  rank: number;
}

/** A state of a lane between two lines of the trace. */
export interface Span {
  /** `null` for the network. */
  lane: string | null;
  from: number;
  until: number;
  style: string;
}

declare global {
  const ink: Record<string, string>;
  function byId(id: string): Box;
  function element(tag: string, className: string, ...children: (Node | string)[]): Box;
  function statement(text: string): (Node | string)[];
  function paragraphs(texts: string[]): Box[];
  function lineMatches(line: number): boolean;
  function firstAt(length: number, holds: (position: number) => boolean): number;
  function size(canvas: Canvas): { context: CanvasRenderingContext2D; width: number; height: number };
  function seconds(at: number): string;
  function select(line: number | null): void;
  function clientName(client: number): string;
  function commandText(operation: Operation): string;
  function outcomeText(operation: Operation): string;
  function operationText(operation: Operation): string;
  function isNodeLane(lane: string): boolean;
  function lengthText(nanoseconds: number): string;
  function sequenceRows(run: Run, why: Why): { rows: Row[]; spans: Span[] };
}
