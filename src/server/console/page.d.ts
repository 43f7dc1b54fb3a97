// The types of the console's page. Names in snake_case come from the JSON that the files in this folder write.

type Tone = "good" | "warn" | "bad" | "busy" | "plain";
/** What may go into an element. Lists are flattened, and false, null and undefined are left out. */
type Child = Node | string | number | boolean | null | undefined | Child[];
type Attributes = Record<string, string | number | boolean>;

// member_summary.cpp

interface Traffic { end_s: number; commands: number[]; p50_us: number[]; p99_us: number[] }
interface Transfer { done: number; left: number; bytes_per_s: number; seconds_left: number }
interface Hints { home: string; events: number; bytes: number }
interface SlowCommand { time_s: number; duration_us: number; command: string }
interface HotKey { key: string; weight: number }
interface HotKeys { is_active: boolean; by_time: HotKey[]; by_bytes: HotKey[] }

interface Figures {
  version: string; uptime_s: number; not_ready: string; may_stop: boolean; is_catching_up: boolean;
  clients: number; clients_max: number;
  keys: number; keys_stored: number; slots_stored: number; slots_damaged: number;
  memory_bytes: number; disk_bytes: number; disk_free_bytes: number; disk_reserve_bytes: number;
  hints: Hints[]; hint_bytes_max: number; taking: Transfer; giving: Transfer;
  backup_interval_s: number; certificate_end_s: number | null; traffic: Traffic;
}

// cluster_picture.cpp

interface Member {
  id: string; address: string; name: string; zone: string; weight: number; slots: number;
  is_alive: boolean; is_leaving: boolean; down_for: string[]; disk: string; feature_level: number;
  round_trip_us: number | null; clock_offset_us: number;
  summary: { figures: string; slow_commands: string | null; hot_keys: string | null } | null;
}

interface Picture {
  time_ms: number; name: string; self: string; n: number; r: number; w: number;
  not_ready: string; why_not_founded: string; is_out_of_room: boolean; foreign_nodes: string[];
  may_see_slow_commands: boolean; may_see_hot_keys: boolean;
  members: Member[];
  events: { time_ms: number; tone: Tone; text: string }[];
  backup: { time_ms: number; node: string; path: string; keys: number; bytes: number; error: string; tried_by: string } | null;
}

// key_lookup.cpp

interface Dot { node: string; incarnation: string; counter: number }
interface Sibling { is_increment: boolean; value: string | null; is_cut: boolean; time_ms: number; dot: Dot; past: Dot[] }

interface Key {
  key: string; slot: number; homes: string[]; fallbacks: string[]; coordinator: string;
  type: string; ttl_ms: number | null; bytes: number | null; sibling_count: number; siblings: Sibling[]; error: string;
}

// The page's own

interface State { tone: Tone; word: string }
interface Link { a: ClusterNode; b: ClusterNode; state: string }
interface Second { commands: number; p50: number; p99: number }
interface Finding { tone: Tone; title: string; advice: string; progress?: number }
interface Place { from: number; to: number; middle: number }
type PlaceOf = (node: ClusterNode) => Place;
interface Scale { marks: number[]; heightOf(value: number): number }
interface Series { name: keyof Second; label: string; isFilled?: boolean }

interface ClusterNode extends Member {
  figures: Figures | null; slowCommands: SlowCommand[]; hotKeys: HotKeys | null;
  colour: string; state: State; hintsWaiting: number;
}

interface Cluster extends Picture {
  nodes: ClusterNode[]; zones: string[]; links: Link[]; hints: (Hints & { keeper: ClusterNode })[];
  traffic: (Second | null)[];
  find: (id: string) => ClusterNode | undefined;
  nameOf: (id: string) => string;
}
