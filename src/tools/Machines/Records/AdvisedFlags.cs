namespace Hexad.Machines;

/// <summary>The options of verbs that findings and errors of the service recommend.</summary>
internal static class AdvisedFlags
{
    public const string NewPassword = "--new-password";
    public const string RecoverFrom = "--from";
    public const string Replace = "--replace";
    public const string Replicas = "--replicas";
    public const string SuccessorOf = "--successor-of";
    public const string TokenFor = "--for";
}
