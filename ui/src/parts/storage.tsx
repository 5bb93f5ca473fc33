// The volumes and files of an app, as entries of its specification.
import { Fragment, h } from 'preact';
import { Definition } from '../data/draft';
import { mountsOf, Parameter } from '../data/volumes';
import { to } from '../route';
import { mebibytes } from '../words';

interface Container {
  volumes?: { containerPath: string; hostPath?: string; secret?: string; persistent?: { size: number } }[];
  docker?: { parameters?: Parameter[] };
}

interface TaskFile {
  path: string;
  content?: string;
  template?: string;
  secret?: string;
}

function volumesSaid(container: Container | undefined): string[] {
  const volumes = (container?.volumes ?? []).map(({ containerPath, hostPath, secret, persistent }) =>
    persistent
      ? `${containerPath} (persistent, ${mebibytes(persistent.size)})`
      : `${hostPath ?? (secret ? `secret ${secret}` : 'sandbox')} at ${containerPath}`,
  );
  const mounts = mountsOf(container?.docker?.parameters).map(([source, target]) => `${source || 'anonymous'} at ${target}`);
  return [...volumes, ...mounts];
}

function FileOf({ file }: { file: TaskFile }) {
  const text = file.content ?? file.template;
  const kind = file.secret ? `secret ${file.secret}` : file.template === undefined ? '' : 'template';
  const name = `${file.path}${kind && ` (${kind})`}`;
  return text ? (
    <details>
      <summary>{name}</summary>
      <code class="lines">{text}</code>
    </details>
  ) : (
    <div>{name}</div>
  );
}

export function Storage({ definition }: { definition: Definition | null }) {
  const volumes = volumesSaid(definition?.container as Container | undefined);
  const files = (definition?.files ?? []) as TaskFile[];
  return (
    <Fragment>
      {volumes.length > 0 && (
        <Fragment>
          <dt>
            <a class="link" href={to.volumes}>
              Volumes
            </a>
          </dt>
          <dd>
            {volumes.map((text) => (
              <div>{text}</div>
            ))}
          </dd>
        </Fragment>
      )}
      {files.length > 0 && (
        <Fragment>
          <dt>Files</dt>
          <dd>
            {files.map((file) => (
              <FileOf key={file.path} file={file} />
            ))}
          </dd>
        </Fragment>
      )}
    </Fragment>
  );
}
