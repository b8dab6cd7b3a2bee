using System;
using System.IO;

namespace Hexad.Client;

/// <summary>The password of a machine's nodes, read from its file at each use, since a rotation replaces it.</summary>
internal sealed class StoredPassword(MachineDirectory machine)
{
    private volatile string _last = machine.Secret(MachineSecrets.NodePassword);

    /// <summary>The last value counts if the file is gone: a drained machine deletes its secrets while a command still waits.</summary>
    public string Read()
    {
        try
        {
            return _last = machine.FindSecret(MachineSecrets.NodePassword) ?? _last;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The nodes refuse this value if it is outdated, and the check of the secrets reports the file.
            return _last;
        }
    }
}
