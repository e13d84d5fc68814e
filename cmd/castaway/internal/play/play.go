package play

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/web"
)

// DefaultPort is the port of the playground unless --port is set.
const DefaultPort = 8473

// LabURL is the address of the lab while castaway play runs with its defaults.
var LabURL = fmt.Sprintf("http://127.0.0.1:%d/lab.html", DefaultPort)

// SuggestsReport is set if Steps should offer a report, because castaway play would fail. The tests of the guides clear
// it, so that the guides show the output of an installed command.
var SuggestsReport = !HasPlayground()

// Steps returns the commands that show a run, given the arguments that select it. purpose introduces the first one.
func Steps(purpose string, args []string) []terminal.Step {
	steps := []terminal.Step{terminal.OnInput(purpose, "play", args...)}
	if SuggestsReport {
		steps = append(steps, ReportStep("Or, as this binary has no playground", args))
	}
	return steps
}

// ReportStep returns the command that draws a run without the playground.
func ReportStep(purpose string, args []string) terminal.Step {
	return terminal.OnInput(purpose, "run", slices.Concat(args, []string{"--report", "run.html"})...)
}

// errNoPlayground is returned when a command needs the browser UI, but its assets are not embedded in this binary.
var errNoPlayground = errors.New("this binary was built without the playground: " +
	"run `make install` in a clone of the repository to get one that has it")

// playgroundServer serves the playground for castaway play.
type playgroundServer struct {
	addr   string
	port   uint16
	noOpen bool
	assets fs.FS              // static files of the browser UI
	run    *scenario.Scenario // scenario for the UI to open at startup, or nil for none
	out    io.Writer
}

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command {
	return []*cobra.Command{newPlayCommand()}
}

// newPlayCommand returns castaway play, which serves the browser UI (playground).
func newPlayCommand() *cobra.Command {
	var p playgroundServer
	var selection cli.Selection
	cmd := &cobra.Command{
		Use:   "play [SCENARIO]",
		Short: "Serve the playground and open it in a browser",
		Long: `Open the playground in your browser, where you can watch a simulated Raft
cluster, break it, and take the lessons. The playground is served until you
press Ctrl-C. If you name a scenario, it opens with that run.

` + cli.ScenarioHelp + `

Guide: docs/learn/playground.md`,
		Example: `  castaway play

  # Watch a scenario.
  castaway play stale-read`,
		Hidden: !HasPlayground(),
		Args:   cli.ArgCount(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				source, err := cli.FindScenario(args[0], cmd.InOrStdin())
				if err != nil {
					return err
				}
				if p.run, err = selection.Apply(source); err != nil {
					return err
				}
			} else if selection != (cli.Selection{}) {
				return errors.New("--seed and --variant select a run of a scenario: name the scenario")
			}

			var built bool
			if p.assets, built = web.Page(); !built {
				return cli.Failure(errNoPlayground)
			}

			p.out = cmd.OutOrStdout()
			cli.SetGracefulShutdown(true)
			return p.play(cmd.Context())
		},
	}

	cmd.Flags().StringVar(&p.addr, "addr", "127.0.0.1", "listen on this `address`; 0.0.0.0 lets other machines connect")
	cmd.Flags().Uint16Var(&p.port, "port", DefaultPort, "listen on this `port`; 0 selects a free one")
	cmd.Flags().BoolVar(&p.noOpen, "no-open", false, "don't open a browser")
	selection.Register(cmd)
	return cmd
}

// play serves the playground until ctx is canceled. It prints the URL, and opens a browser unless --no-open is set.
func (p *playgroundServer) play(ctx context.Context) error {
	handler, err := newSite(p.assets, p.run)
	if err != nil {
		return cli.Failure(fmt.Errorf("the playground in this binary can't be read: %w", err))
	}

	listener, err := p.listen(ctx)
	if err != nil {
		return cli.Failure(err)
	}
	address := listener.Addr().(*net.TCPAddr)
	if address.IP.IsLoopback() {
		handler = RequireLocalHost(handler)
	}

	url := "http://" + address.String() + "/"
	if p.run != nil {
		url += "lab.html#file"
	}
	fmt.Fprintf(p.out, "castaway: playground at %s\n", url) //nolint:errcheck // nowhere to report it
	if !p.noOpen {
		OpenBrowser(url)
	}
	return Serve(ctx, listener, handler)
}

// listen opens a TCP listener on --addr and --port.
func (p *playgroundServer) listen(ctx context.Context) (net.Listener, error) {
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", net.JoinHostPort(p.addr, strconv.Itoa(int(p.port))))
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf("port %d of %s is in use: "+
			"stop the program that uses it, or use a free port with --port 0", p.port, p.addr)
	case err != nil:
		return nil, fmt.Errorf("can't listen on %s, port %d: %w: try another --addr or --port", p.addr, p.port, err)
	}
	return listener, nil
}

// Serve handles requests until the context is canceled. It does not wait for open connections, because
// browsers keep idle ones.
func Serve(ctx context.Context, listener net.Listener, handler http.Handler) error {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: time.Minute}
	stop := context.AfterFunc(ctx, func() { _ = listener.Close() }) // that ends Serve
	defer stop()
	defer server.Close() //nolint:errcheck // the listener is closed by then, so it only closes connections

	err := server.Serve(listener)
	if ctx.Err() == nil {
		return cli.Failure(fmt.Errorf("castaway: %w", err))
	}
	return nil
}

// OpenBrowser opens the URL in a browser if there is a desktop. It ignores errors, because
// the URL has been printed.
func OpenBrowser(url string) {
	var cmd *exec.Cmd
	switch {
	case runtime.GOOS == "darwin":
		cmd = exec.Command("open", url)
	case runtime.GOOS == "windows":
		cmd = exec.Command("rundll32", "url.dll,FileProtocolHandler", url)
	case os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != "":
		cmd = exec.Command("xdg-open", url)
	default:
		return
	}

	if cmd.Start() == nil {
		go cmd.Wait() //nolint:errcheck // only reaps the child process
	}
}

// Site returns a handler that serves the playground's files, or an error if this binary does not include them.
func Site() (http.Handler, error) {
	assets, built := web.Page()
	if !built {
		return nil, errNoPlayground
	}
	return newSite(assets, nil)
}

// HasPlayground reports whether the playground's web assets are embedded in this binary.
func HasPlayground() bool {
	_, built := web.Page()
	return built
}
