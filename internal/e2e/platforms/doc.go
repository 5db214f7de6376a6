// Package platforms tests a finished program, the aergo in PATH, for the things that differ between operating
// systems. The tests need the build tag platforms and a Unix shell, such as that of Git for Windows.
//
// make interop SUITE=native runs them on this system, and SUITE=wine with the Windows build under wine.
package platforms
