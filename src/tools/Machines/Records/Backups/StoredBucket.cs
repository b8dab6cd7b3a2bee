using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>A bucket, with the login and the key among a machine's secrets.</summary>
internal static class StoredBucket
{
    /// <summary>Sends no request yet. The caller disposes of the store.</summary>
    public static Envelope Open(MachineDirectory machine, string address)
    {
        if (BackupTarget.StoredOptions(machine) is not { KeyFile: { } keyFile, Variables: { } variables } options)
            throw new MachineException($"This machine lacks the credentials for the bucket. Run: hexad backup {address}");
        var keys = KeyRing.Read(keyFile);
        return new Envelope(S3Store.Open(address, variables, options.UsesInstanceRole), keys);
    }
}
