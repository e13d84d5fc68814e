package files

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"syscall/js"
)

// Go's os package runs on the host's global object `fs`, which is Node's or imitates it.
var hostFS, hostProcess = js.Global().Get("fs"), js.Global().Get("process")

// platform is Node's name of the operating system. It names none outside Node.
var platform = hostProcess.Get("platform").String()

var onWindows = platform == "win32"

// inBrowser is set if the host isn't Node or an imitation of it.
var inBrowser = hostProcess.Get("platform").IsUndefined()

// Node has no function that locks a file. But it passes these flags of open on to the system, although it has no names
// for them.
var exclusiveOpenFlags = map[string]int{
	"darwin":  bsdExclusiveLock,
	"freebsd": bsdExclusiveLock,
	"netbsd":  bsdExclusiveLock,
	"openbsd": bsdExclusiveLock,
	"win32":   0x1000_0000, // libuv's UV_FS_O_EXLOCK, which shares the file with nobody
}

// bsdExclusiveLock is O_EXLOCK | O_NONBLOCK, with which open also calls flock(2).
const bsdExclusiveLock = 0x20 | 0x4

// lockFile takes a lock that excludes native programs too. It proves that the lock works by failing to take it again.
func lockFile(path string, openFlags int) (io.Closer, error) {
	if hostProcess.Get("getBuiltinModule").IsUndefined() { // not Node
		return nil, ErrNoLock
	}

	lock, err := openLocked(path, openFlags)
	if err != nil {
		return nil, err
	}

	second, err := openLocked(path, openFlags)
	if errors.Is(err, ErrLocked) {
		return lock, nil
	}
	if err == nil {
		err = errors.Join(ErrNoLock, second.Close())
	}
	return nil, errors.Join(err, lock.Close())
}

// openLocked opens a file and locks it.
func openLocked(path string, openFlags int) (descriptor, error) {
	flags := exclusiveOpenFlags[platform]
	constants := hostFS.Get("constants")
	if openFlags&os.O_CREATE != 0 {
		flags |= constants.Get("O_CREAT").Int() | constants.Get("O_RDWR").Int()
	}

	fd, err := call(hostFS, "openSync", path, flags, fileMode)
	if e, failed := errors.AsType[js.Error](err); failed {
		switch e.Get("code").String() {
		case "EAGAIN", "EBUSY":
			return 0, ErrLocked
		case "ENOENT":
			err = os.ErrNotExist
		case "ERR_ACCESS_DENIED": // Node's message names no permission
			err = fmt.Errorf("%w (Node needs --allow-fs-read and --allow-fs-write for it)", os.ErrPermission)
		}
		return 0, &os.PathError{Op: "open", Path: path, Err: err}
	}

	d := descriptor(fd.Int())
	// Where open can't lock, as on Linux, locking is a separate step.
	if exclusiveOpenFlags[platform] == 0 {
		if err := d.flock(); err != nil {
			return 0, errors.Join(err, d.Close())
		}
	}
	return d, nil
}

// descriptor is a file descriptor of the host.
type descriptor int

func (d descriptor) Close() error {
	_, err := call(hostFS, "closeSync", int(d))
	return err
}

// flockPermissions names the flags with which a sandbox may run the program flock.
const flockPermissions = "Node needs --allow-child-process, and Deno --allow-run=flock --allow-env"

// flock lends d to the program flock, which is part of util-linux and of BusyBox. The lock belongs to the open file
// and not to that program, so it lasts until d is closed.
func (d descriptor) flock() error {
	processes := hostProcess.Call("getBuiltinModule", "child_process")
	// -n fails instead of waiting. 3 is the descriptor that d has in the child: its position in stdio.
	result, err := call(processes, "spawnSync", "flock", []any{"-n", "3"}, map[string]any{
		"stdio": []any{"ignore", "ignore", "pipe", int(d)}, "encoding": "utf8",
		"env": map[string]any{"PATH": searchPath()},
	})

	switch {
	case err != nil:
		return fmt.Errorf("the program flock can't be run (%w; %s), so %w", err, flockPermissions, ErrNoLock)
	case result.Get("error").Truthy() && result.Get("error").Get("code").String() == "ENOENT":
		return fmt.Errorf("the program flock is missing, so %w", ErrNoLock)
	case result.Get("error").Truthy(): // this may pass, and somebody else may hold the lock
		return fmt.Errorf("running the program flock: %w", js.Error{Value: result.Get("error")})
	case result.Get("signal").Truthy():
		return fmt.Errorf("the program flock has ended with %s", result.Get("signal").String())
	case result.Get("status").IsUndefined(): // without --allow-run, Deno reports no error
		return fmt.Errorf("the program flock can't be run (%s), so %w", flockPermissions, ErrNoLock)
	case result.Get("status").Equal(js.ValueOf(0)):
		return nil
	// With -n, flock exits silently with status 1 if the lock is taken.
	case result.Get("status").Equal(js.ValueOf(1)) && !result.Get("stderr").Truthy():
		return ErrLocked
	default:
		return fmt.Errorf("the program flock has failed with %q, so %w", result.Get("stderr").String(), ErrNoLock)
	}
}

// searchPath returns the directories in which to look for a program.
func searchPath() string {
	const standard = "/usr/bin:/bin" // a test runner or a service may have changed PATH

	// Deno throws if it may not read the variable. Go can catch that in a call, but not in Get.
	property, err := call(js.Global().Get("Object"), "getOwnPropertyDescriptor", hostProcess.Get("env"), "PATH")
	if err != nil || property.IsUndefined() {
		return standard
	}
	return standard + ":" + property.Get("value").String()
}

var hasStatfs = hostFS.Get("statfsSync").Truthy()

// Free returns how many bytes can still be written to the directory, or math.MaxInt64 if that is unknown.
func (d *Dir) Free() int64 {
	if !hasStatfs {
		return math.MaxInt64
	}

	s, err := call(hostFS, "statfsSync", d.path)
	if err != nil || s.Get("blocks").Float() == 0 {
		return math.MaxInt64
	}

	// Blocks are counted in frsize, which a host other than Node might not report. It usually equals bsize.
	blockSize := s.Get("frsize")
	if !blockSize.Truthy() {
		blockSize = s.Get("bsize")
	}
	// The cap keeps the conversion from overflowing.
	return int64(min(s.Get("bavail").Float()*blockSize.Float(), math.MaxInt64/2))
}

// call calls a method of a JavaScript object, and returns what it throws as a js.Error.
func call(object js.Value, method string, args ...any) (result js.Value, err error) {
	defer func() {
		p := recover()
		if thrown, ok := p.(js.Error); ok {
			err = thrown
		} else if p != nil {
			panic(p)
		}
	}()
	return object.Call(method, args...), nil
}
