package worktree

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/klauspost/compress/zstd"

	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/internal/parallel"
	"aergo/internal/pieces"
	"aergo/ops/importer"
	"aergo/repo/crypt"
)

// The stored copies of working files, the records of aergo's writes to them ([step]) and similar data are
// called contents. Each content is a file in ownFolder that is named by its hash. That file holds either the
// compressed content or, for a large text, the list of its pieces. Versions of a text share most of their
// pieces, which stay in piecesFolder until no list names them. A large copy also has an index beside it,
// which can be rebuilt.
const (
	piecesFolder = "pieces"
	listMagic    = "aergo-pieces\n" // begins a list of pieces
	indexSuffix  = ".index"
)

// codec compresses the stored copies of working files and similar data. It is initialized lazily, because
// most commands never need it.
type codec struct {
	encoder *zstd.Encoder
	decoder *zstd.Decoder
}

func (c *codec) pack(data []byte) []byte {
	if c.encoder == nil {
		c.encoder, _ = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)) // valid options
	}
	return c.encoder.EncodeAll(data, nil)
}

func (c *codec) unpack(dst, packed []byte) ([]byte, error) {
	if c.decoder == nil {
		c.decoder, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1)) // the options are valid, and start no goroutine
	}
	return c.decoder.DecodeAll(packed, dst)
}

// contentName returns the name under which data is stored: its SHA-256 in hex.
func contentName(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func pathOfPiece(p pieces.Piece) string { return path.Join(piecesFolder, hex.EncodeToString(p.Sum[:])) }

// errDamaged is wrapped when a stored content, such as a copy of a working file, or one of its pieces is
// missing or does not match the hash that names it.
var errDamaged = errors.New("damaged")

func damagedError(name string) error {
	return hint.With(fmt.Errorf("the saved copy %.8s of a working file is %w", name, errDamaged),
		"your edits cannot be found without it; run aergo fsck --repair")
}

// heldText is the large text that a tree has last stored, loaded or compared. The next one is mostly another
// version of it, whose common pieces need not be hashed again.
type heldText struct {
	pieces.Text
	name string // empty unless the text is known to be stored
}

// cut returns the pieces of a large text, and holds it.
func (t *Tree) cut(scale pieces.Scale, data []byte) pieces.Text {
	t.held = heldText{Text: scale.Cut(slices.Clip(data), t.held.Text)}
	return t.held.Text
}

// storeContent saves a copy of a working file's bytes, and returns the hash that names the copy.
func (t *Tree) storeContent(data []byte) (string, error) {
	if t.memory != nil {
		return t.memory.store(data), nil
	}
	if err := t.makeRecordFolder(); err != nil {
		return "", err
	}
	name := contentName(data)
	isArchive := bytes.HasPrefix(data, []byte("PK\x03\x04")) // versions of a ZIP archive share no pieces
	usesPieces := t.scale.IsWorthCutting(len(data)) && !isArchive
	if usesPieces {
		t.record.Version = versionWithPieces
	}
	if _, err := t.own.Stat(name); err == nil {
		return name, nil
	}
	if !usesPieces {
		return name, t.writeOwn(name, t.codec.pack(data))
	}

	all := t.cut(t.scale, data).Pieces
	if err := t.storePieces(data, all); err != nil {
		return "", err
	}
	if err := t.writeOwn(name, appendChecksum(name, pieces.Append([]byte(listMagic), all))); err != nil {
		return "", err
	}
	t.held.name = name
	return name, nil
}

// pieceWriters is the number of pieces that are stored at a time, so that some are compressed while others
// wait for the disk.
const pieceWriters = 4

// storePieces stores the pieces of data that are not stored yet. Each is written atomically, and all are
// durable before a list names them. So a crash leaves only unreferenced pieces, which removeUnused removes.
func (t *Tree) storePieces(data []byte, all []pieces.Piece) error {
	if err := t.own.MkdirAll(piecesFolder, 0o755); err != nil {
		return err
	}
	stored, err := t.namesIn(piecesFolder)
	if err != nil {
		return err
	}
	missing := map[string]pieces.Piece{} // by path, since a text may repeat a piece
	for _, p := range all {
		if _, isStored := slices.BinarySearch(stored, hex.EncodeToString(p.Sum[:])); !isStored {
			missing[pathOfPiece(p)] = p
		}
	}

	var codecs [pieceWriters]codec
	paths := slices.Collect(maps.Keys(missing))
	err = parallel.For(context.Background(), pieceWriters, len(paths), func(writer, i int) error {
		p := missing[paths[i]]
		return t.writeOwn(paths[i], codecs[writer].pack(data[p.From:p.To]))
	})
	if err != nil {
		return err
	}

	folder, err := t.own.Open(piecesFolder)
	if err != nil {
		return err
	}
	_ = folder.Sync() // some systems cannot sync a folder
	return folder.Close()
}

// appendChecksum appends to data a checksum of both name and data, so that the data is valid only for the
// stored content of that name.
func appendChecksum(name string, data []byte) []byte {
	sum := sha256.Sum256(append([]byte(name), data...))
	return append(data, sum[:]...)
}

// stripChecksum verifies and removes the checksum that appendChecksum has added.
func stripChecksum(name string, sealed []byte) ([]byte, error) {
	data := sealed[:max(len(sealed)-sha256.Size, 0)]
	if !bytes.Equal(appendChecksum(name, slices.Clone(data)), sealed) {
		return nil, damagedError(name)
	}
	return data, nil
}

// loadContent returns the data, such as a copy of a working file, that is stored under name (see
// [contentName]). The caller must not change it.
func (t *Tree) loadContent(name string) ([]byte, error) {
	if name != "" && name == t.held.name {
		return t.held.Data, nil
	}
	if data, isNew := t.newTexts.byCopy[name]; isNew {
		return data, nil
	}
	return t.readContent(name)
}

// readContent is like loadContent, but always reads the stored bytes, and so finds any damage.
func (t *Tree) readContent(name string) ([]byte, error) {
	if t.memory != nil {
		return t.memory.load(name)
	}
	all, err := t.loadPieceList(name)
	if err != nil {
		return nil, err
	}
	var data []byte
	if all == nil {
		data, err = t.appendUnpacked(nil, name)
	} else {
		data = make([]byte, 0, all[len(all)-1].To)
	}
	for i := 0; err == nil && i < len(all); i++ {
		data, err = t.appendUnpacked(data, pathOfPiece(all[i]))
	}
	if err != nil {
		return nil, err
	}
	if contentName(data) != name {
		return nil, damagedError(name)
	}
	if all != nil && all[len(all)-1].To == len(data) {
		t.held = heldText{pieces.Text{Data: data, Pieces: all}, name}
	}
	return data, nil
}

func (t *Tree) appendUnpacked(dst []byte, file string) ([]byte, error) {
	packed, err := t.readOwn(file)
	if err != nil && !errors.Is(err, crypt.ErrSegment) && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err == nil {
		dst, err = t.codec.unpack(dst, packed)
	}
	if err != nil {
		return nil, damagedError(path.Base(file))
	}
	return dst, nil
}

// loadPieceList returns the list of pieces of the data that is stored under name, such as a copy of a working
// file. It returns nil if that data is stored as a whole.
func (t *Tree) loadPieceList(name string) ([]pieces.Piece, error) {
	f, err := t.openOwn(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, damagedError(name)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, int64(len(listMagic))))
	if errors.Is(err, crypt.ErrSegment) {
		return nil, damagedError(name)
	}
	if err != nil || string(head) != listMagic {
		return nil, err
	}
	rest, err := io.ReadAll(f)
	if errors.Is(err, crypt.ErrSegment) {
		return nil, damagedError(name)
	}
	if err != nil {
		return nil, err
	}
	list, err := stripChecksum(name, append(head, rest...))
	if err != nil {
		return nil, err
	}
	return pieces.Decode(bytes.TrimPrefix(list, head))
}

func (t *Tree) loadPiece(p pieces.Piece) ([]byte, error) {
	data, err := t.appendUnpacked(nil, pathOfPiece(p))
	if err == nil && sha256.Sum256(data) != p.Sum {
		err = damagedError(hex.EncodeToString(p.Sum[:]))
	}
	return data, err
}

// storeIndex stores an [importer.Index] for the named stored version of a working file, so that parts of that
// version can be read separately. The index is built from f, which was parsed from all or part of that
// version. storeIndex needs no lock and ignores failures, since without an index the version is merely read
// as a whole.
func (t *Tree) storeIndex(name string, f importer.File) {
	if t.memory != nil || !f.IsExcerpt() && !t.isLarge(f.Format, len(f.Data)) {
		return
	}
	old := t.loadIndex(name)
	if old != nil && old.Scale == t.scale && old.Describes(f) {
		return
	}
	index := f.NewIndex(t.scale)
	if index == nil {
		return
	}
	text, _ := json.Marshal(index) // cannot fail for plain data
	_ = t.writeOwn(name+indexSuffix, appendChecksum(name, t.codec.pack(text)))
}

// loadIndex returns the [importer.Index] that is stored for the named copy of a file, or nil if the index is
// missing or damaged.
func (t *Tree) loadIndex(name string) (index *importer.Index) {
	data, err := t.readOwn(name + indexSuffix)
	if err == nil {
		data, err = stripChecksum(name, data)
	}
	if err == nil {
		data, err = t.codec.unpack(nil, data)
	}
	if err != nil || json.Unmarshal(data, &index) != nil {
		return nil
	}
	return index
}

// removeUnused removes the stored file contents whose names are not in used, and then the pieces that no
// remaining content refers to. A large content is stored as a list of pieces, so in this order a crash never
// leaves a list without its pieces. The next call removes any leftovers.
func (t *Tree) removeUnused(used map[string]bool) error {
	kept := maps.Clone(used)
	for name := range used {
		kept[name+indexSuffix] = true
	}
	if err := t.removeOthers(".", kept); err != nil {
		return err
	}
	if _, err := t.own.Stat(piecesFolder); errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	clear(kept)
	for name := range used {
		if !isOwnName(name) {
			continue
		}
		all, err := t.loadPieceList(name)
		if err != nil && !errors.Is(err, errDamaged) { // a damaged list is skipped: its content is lost anyway
			return err
		}
		for _, p := range all {
			kept[hex.EncodeToString(p.Sum[:])] = true
		}
	}
	return t.removeOthers(piecesFolder, kept)
}

func (t *Tree) removeOthers(folder string, kept map[string]bool) error {
	names, err := t.namesIn(folder)
	for _, name := range names {
		if kept[name] || !isOwnName(name) {
			continue
		}
		if failed := atomicfile.Remove(t.own, path.Join(folder, name)); !errors.Is(failed, fs.ErrNotExist) { // storeIndex takes no lock
			err = errors.Join(err, failed)
		}
	}
	return err
}

// namesIn returns the sorted names in a folder of ownFolder.
func (t *Tree) namesIn(folder string) ([]string, error) {
	f, err := t.own.Open(folder)
	if err != nil {
		return nil, err
	}
	names, err := f.Readdirnames(-1)
	slices.Sort(names)
	return names, errors.Join(err, f.Close())
}
