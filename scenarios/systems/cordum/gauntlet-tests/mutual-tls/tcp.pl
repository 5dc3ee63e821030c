# tcp.pl PORT                  connects standard input and output to this port on loopback, like netcat.
# tcp.pl PORT --skip-greeting  prints a new port, and connects its first client to PORT without the server's first line.
use strict;
use IO::Select;
use IO::Socket::INET;

my ($port, $skips_greeting) = @ARGV;
my ($input, $output) = (\*STDIN, \*STDOUT);
if ($skips_greeting) {
    my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1) or die "cannot listen: $!";
    syswrite STDOUT, $listener->sockport . "\n";
    $input = $output = $listener->accept;
}
my $server = IO::Socket::INET->new("127.0.0.1:$port") or die "cannot connect: $!";
if ($skips_greeting) {
    my $byte;
    1 while sysread($server, $byte, 1) && $byte ne "\n";
}

# Copies in both directions until the server closes the connection.
my $sources = IO::Select->new($input, $server);
while (my @ready = $sources->can_read) {
    for my $source (@ready) {
        my $is_server = $source == $server;
        if (sysread $source, my $data, 65536) {
            syswrite $is_server ? $output : $server, $data;
        } elsif ($is_server) {
            exit;
        } else {
            $sources->remove($source);
        }
    }
}
