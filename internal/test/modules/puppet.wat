;; A contract with CosmWasm's interface that does what its message says: commands between semicolons, known by their
;; first letters. What they find is its answer. After a change: wat2wasm puppet.wat -o puppet.wasm
;;
;;   put K V      del K        get K        inc K        which appends an x
;;   up FROM TO   back FROM TO              which find the keys and values between two bounds; _ is none
;;   names        which finds the first key, and the second value
;;   keep K       which stores what has been found
;;   who          env          check ADDRESS             ask QUERY
;;   say RESULT   which returns that at once             fail WORDS   which panics
;;   loop         recurse      more         trap         over         which begins the message again
;;
;; A reply is stored under the key reply, and then the message under the key then is run.
(module
  (import "env" "db_read" (func $read (param i32) (result i32)))
  (import "env" "db_write" (func $write (param i32 i32)))
  (import "env" "db_remove" (func $remove (param i32)))
  (import "env" "db_scan" (func $scan (param i32 i32 i32) (result i32)))
  (import "env" "db_next" (func $next (param i32) (result i32)))
  (import "env" "db_next_key" (func $next_key (param i32) (result i32)))
  (import "env" "db_next_value" (func $next_value (param i32) (result i32)))
  (import "env" "addr_canonicalize" (func $canonicalize (param i32 i32) (result i32)))
  (import "env" "addr_humanize" (func $humanize (param i32 i32) (result i32)))
  (import "env" "query_chain" (func $ask (param i32) (result i32)))
  (import "env" "abort" (func $abort (param i32)))
  (memory (export "memory") 2)
  (data (i32.const 16) "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")
  (data (i32.const 96) "{\"ok\":{\"data\":\"")
  (data (i32.const 112) "{\"ok\":\"")
  (data (i32.const 128) "\"}}")
  (data (i32.const 144) "{\"ok\":{}}")
  (data (i32.const 160) "replythen=,x")
  (global $free (mut i32) (i32.const 65536))
  (global $out (mut i32) (i32.const 256)) ;; the end of what has been found, which begins at 256

  (func (export "interface_version_8"))
  (func (export "requires_iterator"))
  (func (export "deallocate") (param i32))

  (func $allocate (export "allocate") (param $n i32) (result i32) (local $r i32)
    (local.set $r (global.get $free))
    (global.set $free (i32.add (local.get $r) (i32.add (local.get $n) (i32.const 12))))
    (loop $grow
      (if (i32.gt_u (global.get $free) (i32.shl (memory.size) (i32.const 16))) (then
        (br_if $grow (i32.ge_s (memory.grow (i32.const 1)) (i32.const 0)))
        (unreachable))))
    (i32.store (local.get $r) (i32.add (local.get $r) (i32.const 12)))
    (i32.store offset=4 (local.get $r) (local.get $n))
    (local.get $r))

  (func $region (param $from i32) (param $to i32) (result i32) (local $r i32)
    (local.set $r (call $allocate (i32.const 0)))
    (i32.store (local.get $r) (local.get $from))
    (i32.store offset=4 (local.get $r) (i32.sub (local.get $to) (local.get $from)))
    (i32.store offset=8 (local.get $r) (i32.sub (local.get $to) (local.get $from)))
    (local.get $r))

  (func $copy (param $from i32) (param $n i32)
    (memory.copy (global.get $out) (local.get $from) (local.get $n))
    (global.set $out (i32.add (global.get $out) (local.get $n))))

  (func $note (param $r i32)
    (if (local.get $r) (then (call $copy (i32.load (local.get $r)) (i32.load offset=8 (local.get $r))))))

  (func $keep (param $key i32)
    (call $write (local.get $key) (call $region (i32.const 256) (global.get $out)))
    (global.set $out (i32.const 256)))

  ;; Where a byte stands first, or else the end.
  (func $find (param $at i32) (param $end i32) (param $byte i32) (result i32)
    (loop $on
      (if (i32.and (i32.lt_u (local.get $at) (local.get $end)) (i32.ne (i32.load8_u (local.get $at)) (local.get $byte))) (then
        (local.set $at (i32.add (local.get $at) (i32.const 1)))
        (br $on))))
    (local.get $at))

  (func $behind (param $at i32) (param $end i32) (result i32)
    (i32.add (local.get $at) (i32.lt_u (local.get $at) (local.get $end))))

  (func $bound (param $r i32) (result i32)
    (select (i32.const 0) (local.get $r) (i32.eq (i32.load8_u (i32.load (local.get $r))) (i32.const 95))))

  (func $list (param $from i32) (param $to i32) (param $order i32) (local $it i32) (local $r i32) (local $key i32) (local $value i32) (local $end i32)
    (local.set $it (call $scan (call $bound (local.get $from)) (call $bound (local.get $to)) (local.get $order)))
    (loop $on
      (local.set $r (call $next (local.get $it)))
      (local.set $end (i32.add (i32.load (local.get $r)) (i32.load offset=8 (local.get $r))))
      (local.set $value (i32.load8_u (i32.sub (local.get $end) (i32.const 1)))) ;; which is short
      (local.set $key (i32.sub (i32.load offset=8 (local.get $r)) (i32.add (local.get $value) (i32.const 8))))
      (if (local.get $key) (then
        (call $copy (i32.load (local.get $r)) (local.get $key))
        (call $copy (i32.const 169) (i32.const 1))
        (call $copy (i32.sub (local.get $end) (i32.add (local.get $value) (i32.const 4))) (local.get $value))
        (call $copy (i32.const 170) (i32.const 1))
        (br $on)))))

  (func $check (param $address i32) (local $canonical i32) (local $human i32) (local $wrong i32)
    (local.set $canonical (call $allocate (i32.const 64)))
    (local.set $human (call $allocate (i32.const 90)))
    (call $note (local.tee $wrong (call $canonicalize (local.get $address) (local.get $canonical))))
    (br_if 0 (local.get $wrong))
    (call $note (call $humanize (local.get $canonical) (local.get $human)))
    (call $note (local.get $human)))

  (func $recurse (call $recurse))

  ;; Runs a message, and returns a result that it says, or 0.
  (func $run (param $env i32) (param $info i32) (param $msg i32) (result i32)
    (local $at i32) (local $end i32) (local $stop i32) (local $first i32) (local $gap i32) (local $c i32) (local $a i32) (local $b i32) (local $all i32)
    (local.set $at (i32.load (local.get $msg)))
    (local.set $end (i32.add (local.get $at) (i32.load offset=8 (local.get $msg))))
    (loop $command
      (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (i32.const 0))))
      (local.set $c (i32.load8_u (local.get $at)))
      (local.set $stop (call $find (local.get $at) (local.get $end) (i32.const 59)))
      (local.set $first (call $behind (call $find (local.get $at) (local.get $stop) (i32.const 32)) (local.get $stop)))
      (local.set $gap (call $find (local.get $first) (local.get $stop) (i32.const 32)))
      (local.set $all (call $region (local.get $first) (local.get $stop)))
      (local.set $a (call $region (local.get $first) (local.get $gap)))
      (local.set $b (call $region (call $behind (local.get $gap) (local.get $stop)) (local.get $stop)))
      (local.set $at (i32.add (local.get $stop) (i32.const 1)))

      (if (i32.eq (local.get $c) (i32.const 97)) (then (call $note (call $ask (local.get $all)))))
      (if (i32.eq (local.get $c) (i32.const 98)) (then (call $list (local.get $a) (local.get $b) (i32.const 2))))
      (if (i32.eq (local.get $c) (i32.const 99)) (then (call $check (local.get $all))))
      (if (i32.eq (local.get $c) (i32.const 100)) (then (call $remove (local.get $a))))
      (if (i32.eq (local.get $c) (i32.const 101)) (then (call $note (local.get $env))))
      (if (i32.eq (local.get $c) (i32.const 102)) (then (call $abort (local.get $all))))
      (if (i32.eq (local.get $c) (i32.const 103)) (then (call $note (call $read (local.get $a)))))
      (if (i32.eq (local.get $c) (i32.const 105)) (then
        (call $note (call $read (local.get $a)))
        (call $copy (i32.const 171) (i32.const 1))
        (call $keep (local.get $a))))
      (if (i32.eq (local.get $c) (i32.const 107)) (then (call $keep (local.get $a))))
      (if (i32.eq (local.get $c) (i32.const 108)) (then (loop (br 0))))
      (if (i32.eq (local.get $c) (i32.const 109)) (then (loop (br_if 0 (i32.ge_s (memory.grow (i32.const 1)) (i32.const 0))))))
      (if (i32.eq (local.get $c) (i32.const 110)) (then
        (call $note (call $next_key (local.tee $a (call $scan (i32.const 0) (i32.const 0) (i32.const 1)))))
        (call $note (call $next_value (local.get $a)))))
      (if (i32.eq (local.get $c) (i32.const 111)) (then
        (global.set $free (local.get $end))
        (global.set $out (i32.const 256))
        (local.set $at (i32.load (local.get $msg)))))
      (if (i32.eq (local.get $c) (i32.const 112)) (then (call $write (local.get $a) (local.get $b))))
      (if (i32.eq (local.get $c) (i32.const 114)) (then (call $recurse)))
      (if (i32.eq (local.get $c) (i32.const 115)) (then (return (local.get $all))))
      (if (i32.eq (local.get $c) (i32.const 116)) (then (unreachable)))
      (if (i32.eq (local.get $c) (i32.const 117)) (then (call $list (local.get $a) (local.get $b) (i32.const 1))))
      (if (i32.eq (local.get $c) (i32.const 119)) (then (call $note (local.get $info))))
      (br $command))
    (unreachable))

  (func $digit (param $bits i32) (param $isThere i32)
    (if (local.get $isThere)
      (then (call $copy (i32.add (i32.const 16) (i32.and (local.get $bits) (i32.const 63))) (i32.const 1)))
      (else (call $copy (i32.const 169) (i32.const 1)))))

  ;; Returns what has been found in base64, behind some bytes and before the first ones of "}}.
  (func $found (param $head i32) (param $heads i32) (param $tails i32) (result i32) (local $at i32) (local $end i32) (local $bits i32)
    (local.set $at (i32.const 256))
    (local.set $end (global.get $out))
    (i32.store (local.get $end) (i32.const 0))
    (global.set $out (i32.add (local.get $end) (i32.const 4)))
    (call $copy (local.get $head) (local.get $heads))
    (loop $on
      (if (i32.lt_u (local.get $at) (local.get $end)) (then
        (local.set $bits (i32.or
          (i32.or (i32.shl (i32.load8_u (local.get $at)) (i32.const 16)) (i32.shl (i32.load8_u offset=1 (local.get $at)) (i32.const 8)))
          (i32.load8_u offset=2 (local.get $at))))
        (call $digit (i32.shr_u (local.get $bits) (i32.const 18)) (i32.const 1))
        (call $digit (i32.shr_u (local.get $bits) (i32.const 12)) (i32.const 1))
        (call $digit (i32.shr_u (local.get $bits) (i32.const 6)) (i32.lt_u (i32.add (local.get $at) (i32.const 1)) (local.get $end)))
        (call $digit (local.get $bits) (i32.lt_u (i32.add (local.get $at) (i32.const 2)) (local.get $end)))
        (local.set $at (i32.add (local.get $at) (i32.const 3)))
        (br $on))))
    (call $copy (i32.const 128) (local.get $tails))
    (call $region (i32.add (local.get $end) (i32.const 4)) (global.get $out)))

  (func $execute (export "instantiate") (export "execute") (param $env i32) (param $info i32) (param $msg i32) (result i32) (local $said i32)
    (drop (br_if 0 (local.tee $said (call $run (local.get $env) (local.get $info) (local.get $msg))) (local.get $said)))
    (if (result i32) (i32.eq (global.get $out) (i32.const 256))
      (then (call $region (i32.const 144) (i32.const 153)))
      (else (call $found (i32.const 96) (i32.const 15) (i32.const 3)))))

  (func (export "migrate") (export "sudo") (param $env i32) (param $msg i32) (result i32)
    (call $execute (local.get $env) (i32.const 0) (local.get $msg)))

  (func (export "query") (param $env i32) (param $msg i32) (result i32) (local $said i32)
    (drop (br_if 0 (local.tee $said (call $run (local.get $env) (i32.const 0) (local.get $msg))) (local.get $said)))
    (call $found (i32.const 112) (i32.const 7) (i32.const 2)))

  (func (export "reply") (param $env i32) (param $msg i32) (result i32) (local $then i32)
    (call $write (call $region (i32.const 160) (i32.const 165)) (local.get $msg))
    (if (result i32) (local.tee $then (call $read (call $region (i32.const 165) (i32.const 169))))
      (then (call $execute (local.get $env) (i32.const 0) (local.get $then)))
      (else (call $region (i32.const 144) (i32.const 153))))))
