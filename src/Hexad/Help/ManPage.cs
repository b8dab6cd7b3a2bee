using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Core;

namespace Hexad;

/// <summary>Writes hexad(1) in the format of man(7).</summary>
internal static class ManPage
{
    public static string Of(IEnumerable<ProgramGroup> groups) => $"""
        .TH HEXAD 1 "" "Hexad {Versions.Hexad}" "User Commands"
        .ds AD l
        .ad l
        .nr HY 0
        .nh
        .SH NAME
        hexad \- a Redis Cluster in one program
        .SH SYNOPSIS
        .B hexad
        .I COMMAND
        .RI [ argument ]...
        .SH DESCRIPTION
        Hexad sets up, runs and operates a cluster for the clients of Redis and Valkey.
        Under the name of a Redis program, for example through a symbolic link, it runs that program.
        {string.Join('\n', groups.Select(Section))}
        .SH EXIT STATUS
        .TP
        .B 0
        The command has succeeded. For \fBstatus\fR, all is well.
        .TP
        .B 1
        It has failed or was refused, its arguments are wrong, or \fBstatus\fR or \fBservice check\fR has found a problem.
        .TP
        .B 128+N
        The signal N has ended it.
        .PP
        The programs of Redis keep their own exit codes.
        .SH ENVIRONMENT
        .TP
        .B {MachineDirectory.Variable}
        The machine's directory, unless \fB\-\-dir\fR names one.
        .SH FILES
        .TP
        .I {MachineDirectory.PackagePath}
        The default directory, with the machine's settings, secrets, data and log files.
        .SH SEE ALSO
        The manual begins with README.md, which the Debian package has in /usr/share/doc/hexad.

        """;

    private static string Section(ProgramGroup group) =>
        $".SH {group.Title.ToUpperInvariant()}\n{string.Join('\n', group.Programs.Select(static program => Command(program.Help())))}";

    private static string Command(ProgramHelp help) => $"""
        .SS "{Escaped(help.Synopsis)}"
        {string.Join('\n', help.Paragraphs().Concat(help.OptionRows).Select(Paragraph))}
        .PP
        Examples:
        .RS 2
        .EX
        {string.Join('\n', help.Examples.Select(Escaped))}
        .EE
        .RE
        """;

    private static string Paragraph(HelpParagraph paragraph) =>
        (paragraph.Term.Length == 0 ? ".PP\n" : $".TP\n.B \"{Escaped(paragraph.Term)}\"\n") + Escaped(paragraph.Text);

    // Without the first escape, a line that begins with a period would be a request.
    private static string Escaped(string text) => @"\&" + string.Concat(text.Select(static letter => letter switch
    {
        '\\' => @"\e",
        '-' => @"\-",
        '\'' => @"\(aq",
        '"' => @"\(dq",
        '…' => "...",
        > '~' => $@"\[u{(int)letter:X4}]",
        _ => $"{letter}",
    }));
}
