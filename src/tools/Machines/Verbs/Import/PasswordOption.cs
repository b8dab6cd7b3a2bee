using System;

using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The options for a password file of import and export.</summary>
internal static class PasswordOption
{
    /// <summary>The password without white space around it, as editors and shells save it; null without the option.</summary>
    public static string? Read(CommandLine line, string flag = "--password-file")
    {
        if (line.Value(flag) is not { } file) return null;
        string password = TextFile.Read(Files.ReadAllBytes(file), file).Trim(' ', '\t', '\n');
        return password.Length > 0 && !password.Contains('\n', StringComparison.Ordinal) ? password
            : throw new MachineException($"{file} must have one line, with only the password.");
    }
}
