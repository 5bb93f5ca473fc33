// Where apps answer, as the schedulers of apps tell it (docs/formats/names.md).

export interface Endpoint {
  id: string;
  host: string;
  address: string;
  ports: number[];
  state: 'starting' | 'healthy' | 'unhealthy' | 'draining';
}

export interface Addressed {
  app: string;
  name: string;
  ports: { name?: string; number: number; protocol: string }[];
  labels: Record<string, string>;
  instances: Endpoint[];
}

interface Changed extends Partial<Addressed> {
  app: string;
  gone?: boolean;
  ended?: string[];
}

// The table, as its stream builds it up. A row that changes is a new object.
export class Directory {
  // null until a table is complete.
  rows: Map<string, Addressed> | null = null;
  private coming: Map<string, Addressed> | null = null;

  take(event: string, data: string): void {
    if (event === 'table') {
      this.coming = new Map();
    } else if (event === 'complete') {
      this.rows = this.coming ?? this.rows;
      this.coming = null;
    } else if (event === 'apps' || event === 'change') {
      const rows = this.coming ?? this.rows;
      (JSON.parse(data) as { apps: Changed[] }).apps.forEach((one) => rows && change(rows, one));
    }
  }
}

function change(rows: Map<string, Addressed>, { gone, ended = [], instances = [], ...told }: Changed): void {
  if (gone) {
    rows.delete(told.app);
  }
  const before = rows.get(told.app);
  if (before || told.ports) {
    const past = new Set([...ended, ...instances.map((one) => one.id)]);
    const kept = before?.instances.filter((one) => !past.has(one.id)) ?? [];
    // Changes leave the name out: it is the app's path, read from its end.
    const name = told.app.slice(1).split('/').reverse().join('.');
    rows.set(told.app, { name, ports: [], labels: {}, ...before, ...told, instances: [...kept, ...instances] });
  }
}

export const nameOf = (app: Addressed) => `${app.name}.synod`;

// What others type: "db.shop.synod:5432". An app without a port has the name alone.
export function typed(app: Addressed): string {
  const port = app.ports.find((one) => one.number !== 0);
  return port ? `${nameOf(app)}:${port.number}` : nameOf(app);
}

// "shop.example.com/api", as its labels have it (docs/ingress.md).
export function outside(app: Addressed): string[] {
  const words = (text = '') => text.split(/[, ]+/).filter(Boolean);
  const old = Object.keys(app.labels)
    .filter((label) => /^HAPROXY_\d+_VHOST$/.test(label))
    .flatMap((label) =>
      words(app.labels[label]).map((host) => host + (app.labels[label.replace('VHOST', 'PATH')] ?? '')),
    );
  return [...words(app.labels.ingress), ...old];
}

export const serving = (app: Addressed) => app.instances.filter((one) => one.state === 'healthy');

// Why a name has no address, as far as the instances say it; '' if it has one.
export function whyNobody(app: Addressed): string {
  if (serving(app).length > 0) {
    return serving(app).every((one) => !one.address) ? 'no master has reported its agents yet' : '';
  }
  const count = (state: string) => app.instances.filter((one) => one.state === state).length;
  return count('starting') > 0
    ? 'its instances are starting'
    : count('unhealthy') > 0
      ? 'the health checks of all its instances fail'
      : count('draining') > 0
        ? 'its instances are stopping'
        : 'no instance is running';
}
