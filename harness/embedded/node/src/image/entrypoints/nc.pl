#!/usr/bin/perl
# `nc` with the options that it has in images with BusyBox. Debian builds its own without most of them.
use strict;
use warnings;
use Getopt::Long qw(:config bundling no_auto_abbrev);
use IO::Select;
use IO::Socket::IP;

# What follows -e is the program with its arguments.
my @program;
for my $at (0 .. $#ARGV) {
    next unless $ARGV[$at] =~ /^-([a-z]*)e$/;
    @program = splice @ARGV, $at;
    shift @program;
    push @ARGV, "-$1" if length $1;
    last;
}
my %has = (l => 0, v => 0);
GetOptions(\%has, qw(l+ k n u v+ z b p=s s=s w=i i=i)) or exit 1;
my ($host, $port) = @ARGV;
die "nc: usage: nc [-nuvz] [-w SEC] [-i SEC] [-p PORT] HOST PORT, or nc -l[k] -p PORT [-e PROG]\n"
    unless $has{l} || defined $port;

my $peer = $has{l} ? 'listening' : "$host ($host:$port)";
my @type = (Type => $has{u} ? SOCK_DGRAM : SOCK_STREAM);
my @local = ($has{s} ? (LocalHost => $has{s}) : (),
             $has{l} || $has{p} ? (LocalPort => $has{p} // 0, ReuseAddr => 1) : ());

sub say_why { print STDERR "nc: $peer: $_[0]\n" if $has{v} }

$SIG{ALRM} = sub { say_why('Operation timed out'); exit 1 };
# Scripts that only probe a port retry, so use a shorter timeout than the kernel's.
alarm($has{w} // ($has{z} ? 5 : 0));
my $socket = $has{l} ? accepted() : IO::Socket::IP->new(@type, @local, PeerHost => $host, PeerService => $port);
if (!$socket) {
    say_why($! || $@);
    exit 1;
}
alarm 0;
print STDERR "$peer open\n" if $has{v} && !$has{l};
exit 0 if $has{z};
run_program($socket) if @program;
copy($socket);

# Accept one client; with -k, start the program for each client.
sub accepted {
    my $listener = IO::Socket::IP->new(@type, @local, $has{u} ? () : (Listen => 5)) or die "nc: bind: $@\n";
    print STDERR 'listening on ', $listener->sockhost, ':', $listener->sockport, " ...\n" if $has{v};
    if ($has{u}) {
        my $from = recv($listener, my $first, 1, MSG_PEEK);
        connect($listener, $from) or die "nc: connect: $!\n";
        return $listener;
    }
    my $is_server = @program && ($has{k} || $has{l} > 1);
    $SIG{CHLD} = 'IGNORE' if $is_server;
    while (1) {
        my $client = $listener->accept or next;
        print STDERR 'connect from ', $client->peerhost, ':', $client->peerport, "\n" if $has{v};
        return $client unless $is_server;
        alarm 0;
        my $child = fork // die "nc: fork: $!\n";
        run_program($client) if $child == 0;
    }
}

sub run_program {
    my ($client) = @_;
    $SIG{CHLD} = 'DEFAULT';
    alarm 0;
    open STDIN, '<&', $client or die "nc: $!\n";
    open STDOUT, '>&', $client or die "nc: $!\n";
    exec { $program[0] } @program or die "nc: can't execute '$program[0]': $!\n";
}

# Copy in both directions until the peer closes, or is idle for -w seconds after the end of the input.
sub copy {
    my ($net) = @_;
    my $open = IO::Select->new($net, \*STDIN);
    my $patience;
    while (my @ready = $open->can_read($patience)) {
        for my $from (@ready) {
            my $length = sysread $from, my $data, 65536;
            if (fileno $from == fileno $net) {
                exit 0 unless $length;
                syswrite STDOUT, $data;
            } elsif ($length) {
                for my $part ($has{i} ? split /(?<=\n)/, $data : $data) {
                    syswrite $net, $part;
                    sleep $has{i} if $has{i};
                }
            } else {
                $open->remove($from);
                shutdown $net, 1 unless $has{u};
                $patience = $has{w};
            }
        }
    }
}
