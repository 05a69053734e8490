// A talosctl with only the commands that the lab needs: they generate and validate machine configurations. It has half
// of the packages of the whole program.
package main

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/siderolabs/talos/cmd/talosctl/cmd/mgmt/gen"
	"github.com/siderolabs/talos/cmd/talosctl/cmd/mgmt/machineconfig"
	"github.com/siderolabs/talos/pkg/cli"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/validation"
	"github.com/siderolabs/talos/pkg/machinery/version"
)

func main() {
	root := &cobra.Command{Use: "talosctl", SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(gen.Cmd, machineconfig.Cmd, validateCommand(), versionCommand())
	if err := root.ExecuteContext(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		if _, _, unknown := root.Find(os.Args[1:]); unknown != nil {
			fmt.Fprintln(os.Stderr, "This talosctl was built for the lab. Orrery's command `setup` installs the whole program.")
		}
		os.Exit(1)
	}
}

// mode is where the machine runs. Source: internal/app/machined/pkg/runtime/mode.go.
type mode string

func (m mode) String() string        { return string(m) }
func (m mode) RequiresInstall() bool { return m == "metal" }
func (m mode) InContainer() bool     { return m == "container" }

// validateCommand behaves like the original, whose package contains all commands for local clusters.
// Source: cmd/talosctl/cmd/mgmt/validate.go.
func validateCommand() *cobra.Command {
	var file, where string
	var strict bool
	command := &cobra.Command{Use: "validate", Short: "Validate config", Args: cobra.NoArgs}
	command.Flags().StringVarP(&file, "config", "c", "", "the path of the config file")
	command.Flags().StringVarP(&where, "mode", "m", "", "the mode to validate the config for: metal, cloud or container")
	command.Flags().BoolVar(&strict, "strict", false, "treat validation warnings as errors")
	cli.Should(command.MarkFlagRequired("mode"))
	command.RunE = func(*cobra.Command, []string) error {
		config, err := configloader.NewFromFile(file)
		if err != nil {
			return err
		}
		if !slices.Contains([]string{"cloud", "container", "metal", "metal-agent"}, where) {
			return fmt.Errorf("unknown runtime mode: %q", where)
		}
		options := []validation.Option{validation.WithLocal()}
		if strict {
			options = append(options, validation.WithStrict())
		}
		warnings, err := config.Validate(mode(where), options...)
		for _, warning := range warnings {
			cli.Warning("%s", warning)
		}
		if err == nil {
			fmt.Printf("%s is valid for %s mode\n", file, where)
		}
		return err
	}
	return command
}

func versionCommand() *cobra.Command {
	command := &cobra.Command{Use: "version", Short: "Print the version of talosctl", Run: func(*cobra.Command, []string) {
		fmt.Println("Client:")
		version.PrintShortVersion()
	}}
	command.Flags().Bool("client", true, "print the version of the client only")
	command.Flags().Bool("short", true, "print the short version")
	return command
}
