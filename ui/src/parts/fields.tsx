// The fields of an app that people change most. What they leave alone stays as it is.
import { ComponentChildren, Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { Definition, fieldOf, same, Variable, variablesOf, withField } from '../data/draft';

interface Props {
  // As it is wanted by now; empty for a new app.
  now: Definition;
  draft: Definition;
  set: (draft: Definition) => void;
}

interface NumberProps {
  id?: string;
  label?: string;
  value: unknown;
  step?: number;
  changed: boolean;
  set: (value: number | undefined) => void;
}

// What is typed stays as typed while it says the same: "0." is on its way to "0.5".
function NumberField({ id, label, value, step, changed, set }: NumberProps) {
  const [text, setText] = useState(String(value ?? ''));
  const isCurrent = text === '' ? value === undefined : Number(text) === value;
  const type = (typed: string) => {
    setText(typed);
    set(typed === '' ? undefined : Number(typed));
  };
  return (
    <input
      id={id}
      aria-label={label}
      type="number"
      min={0}
      step={step}
      class={changed ? 'changed' : ''}
      value={isCurrent ? text : String(value ?? '')}
      onInput={(event) => type(event.currentTarget.value)}
    />
  );
}

type Ports = { port?: number }[];

function withPorts(draft: Definition, count: number): Definition {
  const ports = (draft.portDefinitions ?? []) as Ports;
  const more = Array.from({ length: Math.max(0, Math.min(count, 100) - ports.length) }, () => ({ port: 0 }));
  const all = [...ports.slice(0, count), ...more];
  return withField(draft, ['portDefinitions'], all);
}

// An image of its own brings its container; without one that goes, unless it says more.
function withImage(draft: Definition, image: string): Definition {
  const container = draft.container as Definition | undefined;
  if (image) {
    const next = withField(draft, ['container', 'docker', 'image'], image);
    return container ? next : withField(next, ['container', 'type'], 'MESOS');
  }
  const less = withField(draft, ['container', 'docker', 'image'], undefined);
  const left = Object.keys((less.container ?? {}) as object).filter((name) => name !== 'type');
  return left.length > 0 ? less : withField(less, ['container'], undefined);
}

function Known({ variable, set }: { variable: Variable; set: (value: string | undefined) => void }) {
  const { name, value, was, gone } = variable;
  return (
    <div class={`var ${gone ? 'gone' : ''}`}>
      <code>{name}</code>
      <input
        type="text"
        class={`mono ${gone || value !== was ? 'changed' : ''}`}
        aria-label={name}
        value={value}
        disabled={gone}
        onInput={(event) => set(event.currentTarget.value)}
      />
      <button type="button" class="link" aria-label={`${gone ? 'Keep' : 'Remove'} ${name}`} onClick={() => set(gone ? was : undefined)}>
        {gone ? 'Keep' : 'Remove'}
      </button>
    </div>
  );
}

function Variables({ now, draft, set }: Props) {
  const all = variablesOf(now, draft);
  const [fresh, setFresh] = useState(all.filter((one) => one.was === undefined).map(({ name, value }) => ({ name, value })));
  const had = (now.env ?? {}) as Record<string, unknown>;
  const change = (rows: typeof fresh) => {
    setFresh(rows);
    const kept = Object.entries((draft.env ?? {}) as Record<string, unknown>).filter(([name]) => name in had);
    const added = rows.filter((row) => row.name && !(row.name in had)).map((row) => [row.name, row.value]);
    set(withField(draft, ['env'], Object.fromEntries([...kept, ...added])));
  };
  const edit = (at: number, part: Partial<{ name: string; value: string }>) =>
    change(fresh.map((row, i) => (i === at ? { ...row, ...part } : row)));
  return (
    <div class="vars">
      {all
        .filter((one) => one.was !== undefined)
        .map((one) => (
          <Known key={one.name} variable={one} set={(value) => set(withField(draft, ['env', one.name], value))} />
        ))}
      {fresh.map((row, at) => (
        <div class="var">
          <input
            type="text"
            class="mono changed"
            aria-label={`Name of new variable ${at + 1}`}
            placeholder="NAME"
            value={row.name}
            onInput={(event) => edit(at, { name: event.currentTarget.value })}
          />
          <input
            type="text"
            class="mono changed"
            aria-label={`Value of new variable ${at + 1}`}
            value={row.value}
            onInput={(event) => edit(at, { value: event.currentTarget.value })}
          />
          <button
            type="button"
            class="link"
            aria-label={`Remove ${row.name || `new variable ${at + 1}`}`}
            onClick={() => change(fresh.filter((_, i) => i !== at))}
          >
            Remove
          </button>
          {row.name in had && <small class="trouble">Duplicate name.</small>}
        </div>
      ))}
      <button type="button" onClick={() => change([...fresh, { name: '', value: '' }])}>
        Add a variable
      </button>
    </div>
  );
}

// The first one. Further checks, and this one's times, stay as they are.
function HealthCheck({ draft, set }: Props) {
  const [check, ...others] = (Array.isArray(draft.healthChecks) ? draft.healthChecks : []) as (Definition | undefined)[];
  const protocol = check ? String(check.protocol ?? 'HTTP') : '';
  const put = (next: Definition | undefined) => {
    const all = next ? [next, ...others] : others;
    set(withField(draft, ['healthChecks'], all.length > 0 ? all : undefined));
  };
  const choose = (next: string) => {
    const ofOthers = ['path', 'command', ...(next === 'COMMAND' ? ['port', 'portIndex', 'ipProtocol'] : [])];
    const kept = Object.entries(check ?? {}).filter(([name]) => !ofOthers.includes(name));
    const own = next === 'COMMAND' ? { command: { value: '' } } : next.includes('HTTP') ? { path: check?.path ?? '/' } : {};
    put(next ? { ...Object.fromEntries(kept), protocol: next, ...own } : undefined);
  };
  const field = protocol === 'COMMAND' ? ['command', 'value'] : protocol.includes('HTTP') ? ['path'] : null;
  return (
    <div class="check">
      <select id="f-health" value={protocol} onChange={(event) => choose(event.currentTarget.value)}>
        {[...new Set(['', 'HTTP', 'TCP', 'COMMAND', protocol])].map((one) => (
          <option value={one}>{one || 'none'}</option>
        ))}
      </select>
      {check && field && (
        <input
          type="text"
          class="mono"
          aria-label={`${field[0] === 'path' ? 'Path' : 'Command'} of the health check`}
          value={String(fieldOf(check, field) ?? '')}
          onInput={(event) => put(withField(check, field, event.currentTarget.value))}
        />
      )}
    </div>
  );
}

const Row = ({ id, label, children }: { id?: string; label: string; children: ComponentChildren }) => (
  <Fragment>
    {id ? <label for={id}>{label}</label> : <span>{label}</span>}
    <div>{children}</div>
  </Fragment>
);

export function FieldsOf({ now, draft, set }: Props) {
  const isNew = Object.keys(now).length === 0;
  const changed = (...path: string[]) => !isNew && !same(fieldOf(now, path), fieldOf(draft, path));
  const text = (...path: string[]) => String(fieldOf(draft, path) ?? '');
  const number = (name: string, more: { id?: string; label?: string; step?: number }) => (
    <NumberField
      {...more}
      value={draft[name]}
      changed={changed(name)}
      set={(value) => set(withField(draft, [name], value))}
    />
  );
  const container = draft.container as { portMappings?: unknown; docker?: { portMappings?: unknown } } | undefined;
  const isBridged = Boolean(container?.portMappings ?? container?.docker?.portMappings);
  return (
    <div class="form pad">
      {isNew && (
        <Row id="f-name" label="Name">
          <input
            id="f-name"
            type="text"
            placeholder="shop/web"
            value={text('id').replace(/^\//, '')}
            onInput={(event) => set(withField(draft, ['id'], event.currentTarget.value))}
          />
        </Row>
      )}
      {!(draft.args && !draft.cmd) && (
        <Row id="f-command" label="Command">
          <textarea
            id="f-command"
            rows={2}
            spellcheck={false}
            class={changed('cmd') ? 'changed' : ''}
            value={text('cmd')}
            onInput={(event) => set(withField(draft, ['cmd'], event.currentTarget.value || undefined))}
          />
        </Row>
      )}
      <Row id="f-image" label="Image">
        <input
          id="f-image"
          type="text"
          class={`mono ${changed('container', 'docker', 'image') ? 'changed' : ''}`}
          placeholder="none: run on the host"
          value={text('container', 'docker', 'image')}
          onInput={(event) => set(withImage(draft, event.currentTarget.value))}
        />
      </Row>
      {draft.mode === 'global' ? (
        <Row label="Instances">one on each matching node</Row>
      ) : (
        <Row id="f-instances" label="Instances">
          {number('instances', { id: 'f-instances' })}
        </Row>
      )}
      <Row label="Per instance">
        {number('cpus', { label: 'CPUs per instance', step: 0.01 })} CPUs {number('mem', { label: 'Memory per instance' })} MiB
      </Row>
      {!isBridged && (
        <Row id="f-ports" label="Ports">
          <NumberField
            id="f-ports"
            value={((draft.portDefinitions ?? []) as Ports).length}
            changed={changed('portDefinitions')}
            set={(count) => set(withPorts(draft, count ?? 0))}
          />
        </Row>
      )}
      <Row id="f-health" label="Health check">
        <HealthCheck now={now} draft={draft} set={set} />
      </Row>
      <Row label="Environment">
        <Variables now={now} draft={draft} set={set} />
      </Row>
    </div>
  );
}
