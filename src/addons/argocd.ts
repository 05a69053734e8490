/** Facts about Argo CD that its add-on shares with the code that creates or reads Applications. */

export const engineNamespace = "argocd";

/**
 * Annotation that every Application with `ServerSideApply=true` needs. Without it, Argo CD predicts the result of an
 * apply without the defaults of custom resources, and an HTTPRoute is never in sync. Unlike the controller's global
 * setting, it also works in an Argo CD that Orrery has not installed, and does not affect other Applications.
 * Source: github.com/argoproj/argo-cd, v3.4.4: docs/user-guide/diff-strategies.md; issue 22151.
 */
export const serverSideDiff = { "argocd.argoproj.io/compare-options": "ServerSideDiff=true" } as const;
