// Command aergo-s3 does nothing. Up to 0.2 it spoke to object stores for aergo, which does so itself now. It
// stays for one release, so that scripts which build or copy it go on working.
package main

func main() {}
