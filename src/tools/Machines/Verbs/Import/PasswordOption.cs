using System;

using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The option <c>--password-file</c> of import and export.</summary>
internal static class PasswordOption
{
    /// <summary>The password without white space around it, as editors and shells save it; null without the option.</summary>
    public static string? Read(CommandLine line)
    {
        if (line.Value("--password-file") is not { } file) return null;
        string password = TextFile.Read(Files.ReadAllBytes(file)).Trim(' ', '\t', '\n');
        return password.Length > 0 && !password.Contains('\n', StringComparison.Ordinal) ? password
            : throw new MachineException($"{file} must have one line, with only the password.");
    }
}
