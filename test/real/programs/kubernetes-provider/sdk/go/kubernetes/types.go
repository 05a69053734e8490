// Package kubernetes stands in for the provider's Go SDK, which takes minutes to compile. The provider only needs it for
// ConfigFile, ConfigGroup, Chart and Directory, which Orrery does not use.
package kubernetes

type UntypedArgs map[string]any
