// The HTTPRoutes that refer to an app, as terms of a list.
import { Fragment, h } from 'preact';
import { to } from '../route';
import { useAsked } from './page';

interface Route {
  name: string;
  summary: string;
  references: string[];
}

export function RoutesOf({ app, term }: { app: string; term: string }) {
  const all = useAsked<{ objects: Route[] }>('/synod/v1/objects/route', 0, 10_000).value?.objects ?? [];
  return (
    <Fragment>
      {all
        .filter((one) => one.references.includes(`app/${app}`))
        .map((one) => (
          <Fragment key={one.name}>
            <dt>{term}</dt>
            <dd>
              <a class="link" href={to.objects('route')}>
                {one.name}
              </a>
              {one.summary !== '*' && ` for ${one.summary}`}
            </dd>
          </Fragment>
        ))}
    </Fragment>
  );
}
