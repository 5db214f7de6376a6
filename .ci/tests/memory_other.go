//go:build !linux

package main

// memoryFolder returns "": only Linux has a folder in memory by default.
func memoryFolder() string { return "" }
