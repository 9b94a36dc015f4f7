//! Calls of any request, on their way to the node's thread.
//!
//! Each service lists its requests with `calls!`, which defines an enum for it to match on. A request that is not listed cannot be sent,
//! and one that its service does not handle fails to compile.

use std::any::Any;
use std::fmt::Debug;

use super::access::{Caller, Permission, Scope};
use super::error::RequestError;

/// A call on its way to the node's thread.
#[derive(Debug)]
pub struct Envelope {
    /// The client.
    pub caller: Caller,
    /// Its request.
    pub call: AnyCall,
}

/// The enum of the calls that one service handles.
pub trait ServiceCall: Any + Debug + Send {
    /// The permission that the request needs.
    fn permission(&self) -> Permission;
    /// How far the request reaches.
    fn scope(&self) -> Scope;
    /// The request that is to be carried out.
    fn request_mut(&mut self) -> &mut dyn Any;
    /// Responds with an error.
    fn refuse_boxed(self: Box<Self>, error: RequestError);
}

/// A call to any service.
#[derive(Debug)]
pub struct AnyCall(Box<dyn ServiceCall>);

impl AnyCall {
    /// Wraps the call of one service.
    pub fn new(call: impl ServiceCall) -> AnyCall {
        AnyCall(Box::new(call))
    }

    /// The permission that the request needs.
    pub fn permission(&self) -> Permission {
        self.0.permission()
    }

    /// How far the request reaches.
    pub fn scope(&self) -> Scope {
        self.0.scope()
    }

    /// Responds with an error.
    pub fn refuse(self, error: RequestError) {
        self.0.refuse_boxed(error);
    }

    /// The request, if it is an `R`, whichever node is to carry it out.
    pub fn request_mut<R: Any>(&mut self) -> Option<&mut R> {
        self.0.request_mut().downcast_mut()
    }

    /// The call, if it is one of the service that handles `S`.
    pub fn as_mut_of<S: ServiceCall>(&mut self) -> Option<&mut S> {
        let call: &mut dyn Any = &mut *self.0;
        call.downcast_mut()
    }

    /// Unwraps the call, if it is one of the service that handles `S`.
    ///
    /// # Errors
    /// Returns the call of any other service unchanged.
    pub fn into_of<S: ServiceCall>(mut self) -> Result<S, AnyCall> {
        if self.as_mut_of::<S>().is_none() {
            return Err(self);
        }
        let call: Box<dyn Any> = self.0;
        Ok(*call.downcast().expect("the type was checked above"))
    }
}

/// Defines the enum of a service's calls, with a variant for each of its requests.
macro_rules! calls {
    ($(#[$doc:meta])* $name:ident { $($request:ident),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug)]
        #[allow(missing_docs, reason = "each variant is named after its request")]
        pub enum $name {
            $($request($crate::api::request::Call<$request>),)+
        }

        impl $name {
            /// Responds with an error.
            pub fn refuse(self, error: $crate::api::error::RequestError) {
                match self {
                    $($name::$request(call) => call.reply.refuse(error),)+
                }
            }
        }

        impl $crate::api::calls::ServiceCall for $name {
            fn permission(&self) -> $crate::api::access::Permission {
                match self {
                    $($name::$request(_) => <$request as $crate::api::request::Request>::PERMISSION,)+
                }
            }

            fn scope(&self) -> $crate::api::access::Scope {
                match self {
                    $($name::$request(_) => <$request as $crate::api::request::Request>::SCOPE,)+
                }
            }

            fn request_mut(&mut self) -> &mut dyn std::any::Any {
                match self {
                    $($name::$request(call) => &mut call.request,)+
                }
            }

            fn refuse_boxed(self: Box<Self>, error: $crate::api::error::RequestError) {
                self.refuse(error);
            }
        }

        $(
            impl From<$crate::api::request::Call<$request>> for $name {
                fn from(call: $crate::api::request::Call<$request>) -> $name {
                    $name::$request(call)
                }
            }

            impl From<$crate::api::request::Call<$request>> for $crate::api::calls::AnyCall {
                fn from(call: $crate::api::request::Call<$request>) -> Self {
                    Self::new($name::$request(call))
                }
            }
        )+
    };
}

pub(crate) use calls;
