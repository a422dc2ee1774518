/** Reads the start of a disk as it is now. */

/** A direct read takes whole sectors, and Linux allows none that is larger. */
export const SECTOR_MAX = 65_536;

/**
 * A shell command that prints the first BYTES of PATH, given as its two arguments. A third skips that many bytes, a
 * multiple of `SECTOR_MAX`. It reads a device past the cache, which may be older than another machine's write, and
 * hides a lost disk. The `dd` of uutils, as in Ubuntu, fails at that, because it does not align its buffer.
 */
export const DIRECT_READ = `perl -MFcntl=O_DIRECT -e 'my ($buffer, $path, $size, $from) = ("", @ARGV);
sysopen(my $disk, $path, -b $path ? O_DIRECT : 0) or die "$path: $!$/";
sysseek($disk, $from, 0) if $from;
my $whole = $size + -$size % ${SECTOR_MAX};
vec($buffer, $whole + ${SECTOR_MAX}, 8) = 0;
my $at = -unpack("L!", pack("p", $buffer)) % ${SECTOR_MAX};
defined sysread($disk, $buffer, $whole, $at) or die "$path: $!$/";
syswrite(STDOUT, $buffer, $size, $at)'`;
