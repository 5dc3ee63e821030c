#!/usr/bin/perl
# `adduser`, `addgroup`, `deluser` and `delgroup` as images with BusyBox have them. Debian's BusyBox lacks them,
# and its own programs of these names take other options.
use strict;
use warnings;
use Getopt::Long qw(:config bundling);

my $etc = '/etc';
my ($applet) = $0 =~ m{([^/]+)$};
my %options = (
    adduser => [
        qw(home|h=s gecos|g=s shell|s=s ingroup|G=s system|S disabled-password|D empty-password
           no-create-home|H uid|u=i skel|k=s)
    ],
    addgroup => [qw(gid|g=i system|S)],
    deluser => ['remove-home'],
    delgroup => [],
);
my %given;
GetOptions(\%given, @{ $options{$applet} }) or exit 1;
my ($name, $group) = @ARGV;
fail('a name is needed') unless defined $name;

my @users = rows('passwd');
my @groups = rows('group');
if (defined $group) {
    my $row = named($group, @groups) or fail("unknown group $group");
    named($name, @users) or fail("unknown user $name");
    my @members = grep { $_ ne $name } split /,/, $row->[3];
    push @members, $name if $applet =~ /^add/;
    $row->[3] = join ',', @members;
} elsif ($applet eq 'addgroup') {
    add_group($name, $given{gid} // free_id(@groups));
} elsif ($applet eq 'adduser') {
    add_user();
} else {
    my $rows = $applet eq 'deluser' ? \@users : \@groups;
    named($name, @$rows) or fail('unknown ' . substr($applet, 3) . " $name");
    @$rows = grep { $_->[0] ne $name } @$rows;
    # Also delete the user's own group.
    @groups = grep { $_->[0] ne $name || $_->[3] ne '' } @groups if $applet eq 'deluser';
}
save('passwd', @users);
save('group', @groups);

sub add_user {
    fail("user '$name' in use") if named($name, @users);
    my $uid = $given{uid} // free_id(@users, @groups);
    fail("uid '$uid' in use") if grep { $_->[2] == $uid } @users;
    my $of = $given{ingroup} // ($given{system} ? 'nogroup' : undef);
    add_group($name, $uid) unless defined $of;
    my $row = named($of // $name, @groups) or fail("unknown group $of");
    my $home = $given{home} // "/home/$name";
    push @users, [$name, 'x', $uid, $row->[2], $given{gecos} // 'Linux User,,,', $home, $given{shell} // '/bin/sh'];
    return if $given{'no-create-home'} || -e $home;
    mkdir $home and chown $uid, $row->[2], $home or warn "$applet: $home: $!\n";
}

sub add_group {
    my ($new, $gid) = @_;
    fail("group '$new' in use") if named($new, @groups);
    fail("gid '$gid' in use") if grep { $_->[2] == $gid } @groups;
    push @groups, [$new, 'x', $gid, ''];
}

sub free_id {
    my %taken = map { $_->[2] => 1 } @_;
    my $id = $given{system} ? 100 : 1000;
    $id++ while $taken{$id};
    return $id;
}

sub named {
    my ($wanted, @rows) = @_;
    my ($row) = grep { $_->[0] eq $wanted } @rows;
    return $row;
}

sub rows {
    open my $file, '<', "$etc/$_[0]" or fail("$etc/$_[0]: $!");
    return map { chomp; [split /:/, $_, -1] } <$file>;
}

sub save {
    my ($file, @rows) = @_;
    open my $out, '>', "$etc/$file" or fail("$etc/$file: $!");
    print $out map { join(':', @$_) . "\n" } @rows;
    close $out or fail("$etc/$file: $!");
}

sub fail {
    print STDERR "$applet: $_[0]\n";
    exit 1;
}
