// The objects of any kind with their conditions, as `synod get` lists them.
import { Fragment, h } from 'preact';
import { act } from '../data/ask';
import { Condition } from '../data/shapes';
import { ConditionLine } from '../parts/conditions';
import { Act, Hand, Waiting } from '../parts/marks';
import { useAsked } from '../parts/page';
import { plain, Table } from '../parts/table';
import { linkTo, to } from '../route';
import { capital } from '../words';

interface Listed {
  name: string;
  path: string;
  state: string;
  summary: string;
  labels: Record<string, string>;
  references: string[];
  conditions: Condition[];
}

const kinds = 'condition node app job project route certificate ensemble volume replica backup operation'.split(' ');

// '' for those that only their own command or page can end.
function cancelPath({ name, state, labels }: Listed): string {
  const id = encodeURIComponent(name);
  const paths: Record<string, string> = {
    apply: `applies/${id}`,
    volume: `volume-operations/${id}`,
    drain: `drains/${id}`,
    compose: `projects/operations/${id}`,
    upgrade: 'upgrade',
  };
  const path = paths[labels.kind.split(' ')[0]];
  return path && state === 'running' ? `/synod/v1/${path}` : '';
}

function ApplySteps({ id, stamp }: { id: string; stamp: string }) {
  const path = `/synod/v1/applies/${encodeURIComponent(id)}`;
  const steps = useAsked<{ steps: { paths: string[]; state: string }[] }>(path, stamp).value?.steps ?? [];
  return (
    <details>
      <summary>Steps</summary>
      {steps.map((step, at) => (
        <p key={at}>
          {step.paths.join(', ')}: {step.state}
        </p>
      ))}
    </details>
  );
}

function Details({ kind, one }: { kind: string; one: Listed }) {
  const cancel = kind === 'operation' && cancelPath(one);
  return (
    <div class="wraps">
      {kind !== 'condition' && one.summary}
      {kind === 'operation' && one.labels.kind === 'apply' && <ApplySteps id={one.name} stamp={one.summary} />}
      {one.conditions.map((condition) => (
        <ConditionLine key={condition.code} condition={condition} />
      ))}
      {one.references.map((reference) => {
        const [other, name] = reference.split(/\/(.*)/);
        return (
          <Fragment key={reference}>
            {' '}
            <a class="link" href={linkTo({ kind: other, id: name, name })}>
              {name}
            </a>
          </Fragment>
        );
      })}{' '}
      {cancel && (
        <Act
          small
          label="Cancel"
          right={['drain', 'upgrade'].includes(one.labels.kind) ? 'change_cluster' : 'change_apps'}
          at={one.path}
          text="Ends the operation"
          question={() => ({
            title: `Cancel the ${one.labels.kind}`,
            text: capital(one.summary),
            go: 'Cancel it',
            danger: true,
            run: () => act('DELETE', cancel).then(() => ({ text: 'Cancelled' })),
          })}
        />
      )}
    </div>
  );
}

export function Objects({ kind }: { kind: string }) {
  const { value, trouble } = useAsked<{ objects: Listed[] }>(`/synod/v1/objects/${encodeURIComponent(kind)}`, 0, 3000);
  return (
    <Fragment>
      <div class="title">
        <h1>{capital(kind)}s</h1>
      </div>
      <div class="stack">
        <nav aria-label="Kinds" class="kinds">
          {kinds.map((one) => (
            <a key={one} class="link" href={to.objects(one)} aria-current={one === kind ? 'page' : undefined}>
              {capital(one)}s
            </a>
          ))}
        </nav>
        {!value && <Waiting trouble={trouble} what={`${kind}s`} />}
        {value?.objects.length === 0 && <p class="soft">There are none.</p>}
        {value && value.objects.length > 0 && (
          <Table
            label={`${capital(kind)}s`}
            class="objects"
            rows={plain(value.objects, (one) => `${one.name} ${one.path} ${one.summary}`)}
            stamp={(one) => JSON.stringify(one)}
            columns={[{ head: 'Name', width: '30%' }, { head: 'State', width: '110px' }, { head: 'Details' }]}
            cells={(one) => [
              <span class="wraps">{one.name}</span>,
              <span class={one.conditions.length > 0 ? 'trouble' : ''}>{one.state}</span>,
              <Details kind={kind} one={one} />,
            ]}
          />
        )}
        <Hand>{`synod get ${kind}s`}</Hand>
      </div>
    </Fragment>
  );
}
